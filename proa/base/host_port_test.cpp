#include "proa/base/host_port.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace proa {
namespace {

using testing::HasSubstr;

TEST(HostPortText, IsReadInEveryForm) {
  EXPECT_EQ(parse_host_port("a.example:7000").value(), (HostPort{"a.example", 7000}));
  EXPECT_EQ(parse_host_port("[::1]:7000").value(), (HostPort{"::1", 7000}));
  EXPECT_EQ(parse_host_port(":7000").value(), (HostPort{"", 7000}));
  EXPECT_EQ(to_string(HostPort{"::1", 7000}), "[::1]:7000");
}

TEST(HostPortText, IsRefusedWithTheFormToWrite) {
  for (const char* text : {"", "a", "a:", "a:x", "a:70000", "a:-1", "::1:7000", "[::1:7000"}) {
    const auto parsed = parse_host_port(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_EQ(parsed.error().code, Errc::invalid_config);
    EXPECT_THAT(parsed.error().detail, HasSubstr("write host:port"));
  }
}

TEST(HostPortText, NamesEveryInterface) {
  for (const char* host : {"", "0.0.0.0", "::", "0:0::0"})
    EXPECT_TRUE(is_unspecified(host)) << host;
  for (const char* host : {"127.0.0.1", "::1", "a.example"})
    EXPECT_FALSE(is_unspecified(host));
}

TEST(HostPort, OnlyAnAddressOfThisMachineIsLoopback) {
  for (const char* address : {"127.0.0.1:1", "127.0.1.1:1", "[::1]:1", "[::ffff:127.0.0.1]:1"})
    EXPECT_TRUE(is_loopback_address(address)) << address;
  for (const char* address :
       {"0.0.0.0:1", "[::]:1", "10.0.0.127:1", "[::ffff:10.0.0.1]:1", "127.example:1", "127.0.0.1"})
    EXPECT_FALSE(is_loopback_address(address)) << address;
}

}  // namespace
}  // namespace proa
