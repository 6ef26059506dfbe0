#include "kv/data/edited_value.hpp"

#include <gtest/gtest.h>

namespace proa::kv {
namespace {

TEST(EditedValue, IsCopiedOnlyAFewTimesWhileItGrows) {
  SharedBytes value = SharedBytes::copy_of("a");
  int copies = 0;
  for (std::size_t bytes = 100; bytes <= 1'000'000; bytes += 100) {
    const std::byte* const before = value.data();
    make_editable(value, bytes);
    ASSERT_EQ(text_of(value).back(), '\0');
    editable_bytes(value).back() = 'x';
    copies += value.data() == before ? 0 : 1;
  }
  EXPECT_LT(copies, 50);
  EXPECT_EQ(text_of(value).front(), 'a');
}

TEST(EditedValue, ChangesInPlaceOnlyIfNothingElseHasItsMemory) {
  SharedBytes value = SharedBytes::copy_of("abc");
  make_editable(value, 0);
  const SharedBytes reply = value.slice(0, 2);
  make_editable(value, 0);
  editable_bytes(value).front() = 'x';
  const std::byte* const own = value.data();
  make_editable(value, 2);
  EXPECT_EQ(value.data(), own);
  EXPECT_EQ(text_of(value), "xbc");
  EXPECT_EQ(text_of(reply), "ab");
}

}  // namespace
}  // namespace proa::kv
