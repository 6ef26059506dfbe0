#include "proa/port/read_all.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "proa/base/bytes.hpp"

namespace proa {
namespace {

/// Returns at most three bytes per call, then an error or the end.
struct SlowBytes final : ByteSource {
  Result<std::size_t> read(std::span<std::byte> buffer) override {
    if (text.empty() && breaks) return fail(Errc::io_error, "the disk is gone");
    const std::size_t count = std::min({buffer.size(), text.size(), std::size_t{3}});
    std::ranges::copy(view_of(text.substr(0, count)), buffer.begin());
    text.remove_prefix(count);
    return count;
  }
  std::string_view text = "ten bytes.";
  bool breaks = false;
};

TEST(ReadAll, JoinsWhatASourceReturnsInPieces) {
  SlowBytes source;
  const auto bytes = read_all(source, 10);
  ASSERT_TRUE(bytes) << to_string(bytes.error());
  EXPECT_EQ(text_of(*bytes), "ten bytes.");
}

TEST(ReadAll, RefusesOneByteMoreThanAllowed) {
  SlowBytes source;
  const auto bytes = read_all(source, 9);
  ASSERT_FALSE(bytes);
  EXPECT_EQ(bytes.error().code, Errc::corrupt);
}

TEST(ReadAll, PassesOnTheErrorOfTheSource) {
  SlowBytes source;
  source.breaks = true;
  const auto bytes = read_all(source, 10);
  ASSERT_FALSE(bytes);
  EXPECT_EQ(bytes.error().code, Errc::io_error);
}

}  // namespace
}  // namespace proa
