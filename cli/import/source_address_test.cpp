#include "cli/import/source_address.hpp"

#include <gtest/gtest.h>

namespace proa::cli {
namespace {

TEST(SourceUrl, HasAUserAndAPasswordOfAnyBytesAndIsShownWithoutThePassword) {
  const SourceAddress source = parse_source_url("rediss://a%3Ab:p@s/s:%25@[::1]/0").value();
  EXPECT_EQ(source.user, "a:b");
  EXPECT_EQ(source.password, "p@s/s:%");
  EXPECT_EQ(source.url(), "rediss://a%3ab@[::1]:6379");
  EXPECT_EQ(parse_source_url(source.url()).value().user, "a:b");
  EXPECT_EQ(parse_source_url("redis://:secret@db:7000").value().url(), "redis://db:7000");
}

TEST(SourceUrl, IsRefusedWithoutShowingItsPassword) {
  for (const char* const url : {"redis:/u:secret@h", "http://:secret@h", "redis://:secret@h/1",
                                "redis://:secret@", "redis://u:secret", "u:secret@h:1"}) {
    EXPECT_TRUE(looks_like_url(url)) << url;
    const auto source = parse_source_url(url);
    ASSERT_FALSE(source) << url;
    EXPECT_FALSE(source.error().detail.contains("secret"));
  }
  EXPECT_FALSE(looks_like_url("backups/me@home/dump-12:30.rdb"));
}

}  // namespace
}  // namespace proa::cli
