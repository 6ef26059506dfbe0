#include "kv/integer.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <sys/mman.h>

#include <string>

namespace proa::kv {
namespace {

TEST(Integer, AcceptsOnlyTheFormThatIsPrinted) {
  EXPECT_EQ(parse_integer("0"), 0);
  EXPECT_EQ(parse_integer("-1"), -1);
  EXPECT_EQ(parse_integer("9223372036854775807"), INT64_MAX);
  EXPECT_EQ(parse_integer("-9223372036854775808"), INT64_MIN);
  for (const char* text : {"", "-", "+1", "01", "-0", "1 ", " 1", "1.0", "0x1", "abc",
                           "9223372036854775808", "-9223372036854775809"}) {
    EXPECT_EQ(parse_integer(text), std::nullopt) << text;
  }
}

// A transaction may repeat INCR 65,536 times on a value of 32 MiB.
TEST(Integer, RefusesALongTextWithoutReadingIt) {
  constexpr std::size_t kBytes = 4096;
  void* const unreadable = ::mmap(nullptr, kBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  ASSERT_NE(unreadable, MAP_FAILED);
  EXPECT_EQ(parse_integer({static_cast<const char*>(unreadable), kBytes}), std::nullopt);
  EXPECT_EQ(::munmap(unreadable, kBytes), 0);
}

TEST(Integer, SurvivesPrintingAndParsing) {
  EXPECT_TRUE(rc::check([](std::int64_t number) {
    RC_ASSERT(parse_integer(std::to_string(number)) == std::optional{number});
  }));
}

TEST(Integer, RefusesSumsThatDoNotFit) {
  EXPECT_EQ(add(INT64_MAX, 0), INT64_MAX);
  EXPECT_EQ(add(INT64_MAX, 1), std::nullopt);
  EXPECT_EQ(add(INT64_MIN, -1), std::nullopt);
  EXPECT_EQ(add(INT64_MIN, INT64_MAX), -1);
}

}  // namespace
}  // namespace proa::kv
