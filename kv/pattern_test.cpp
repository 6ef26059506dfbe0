#include "kv/pattern.hpp"

#include <gtest/gtest.h>

#include <string>

namespace proa::kv {
namespace {

TEST(Pattern, MatchesAsInRedis) {
  EXPECT_TRUE(matches("h?llo", "hello"));
  EXPECT_FALSE(matches("h?llo", "hllo"));
  EXPECT_TRUE(matches("h*llo", "heeeello"));
  EXPECT_TRUE(matches("*:*:x", "a:b:c:x"));
  EXPECT_TRUE(matches("h[ae]llo", "hallo"));
  EXPECT_FALSE(matches("h[^e]llo", "hello"));
  EXPECT_TRUE(matches("[c-a]", "b"));
  EXPECT_TRUE(matches("[\\]]", "]"));
  EXPECT_TRUE(matches("[a\\]]", "a"));
  EXPECT_FALSE(matches("[a\\]]", "a]"));
  EXPECT_TRUE(matches("x[\\[\\]]*", "x[1"));
  EXPECT_TRUE(matches("[ab", "b"));
  EXPECT_TRUE(matches("\\*", "*"));
  EXPECT_FALSE(matches("\\*", "x"));
  EXPECT_TRUE(matches("", ""));
  EXPECT_FALSE(matches("a", ""));
  EXPECT_FALSE(matches("**", ""));
  EXPECT_TRUE(matches("a**", "a"));
  EXPECT_FALSE(matches("a*b", "a"));
}

// Each star of a naive matcher multiplies its time.
TEST(Pattern, WithManyStarsTakesNoLongTime) {
  std::string pattern;
  for (int star = 0; star < 500; ++star)
    pattern += "*a";
  EXPECT_FALSE(matches(pattern + "b", std::string(20000, 'a')));
}

}  // namespace
}  // namespace proa::kv
