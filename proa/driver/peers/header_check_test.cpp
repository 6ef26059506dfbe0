#include "proa/driver/peers/header_check.hpp"

#include <gtest/gtest.h>

namespace proa::driver {
namespace {

const Sender kSender{.id = {"b"}, .address = {"b:1"}};
constexpr ClusterId kOurs{1};
constexpr ClusterId kOther{2};

bool accepts(const MessageHeader& header, ClusterId ours = kOurs,
             const Configuration& members = {}) {
  return check_request(header, kSender, {.server = {"a"}, .cluster = ours}, members).has_value();
}

TEST(HeaderOfARequest, MustNameThisClusterIfBothAreKnown) {
  EXPECT_TRUE(accepts({.cluster = kOurs}));
  EXPECT_FALSE(accepts({.cluster = kOther}));
  EXPECT_TRUE(accepts({.cluster = kOther}, ClusterId{})) << "a new server";
  EXPECT_TRUE(accepts({.cluster = ClusterId{}}, ClusterId{})) << "clusters without an identity";
  EXPECT_TRUE(accepts({})) << "hashicorp/raft";
}

// A server may lead before it has committed the entry that names the cluster.
TEST(HeaderOfARequest, MayLackTheIdentityOnlyIfAMemberSendsIt) {
  EXPECT_FALSE(accepts({.cluster = ClusterId{}}));
  const Server other{.id = {"b"}, .address = {"b:2"}};
  EXPECT_FALSE(accepts({.cluster = ClusterId{}}, kOurs, {.servers = {other}}));
  const Server member{.id = {"b"}, .address = {"b:1"}};
  EXPECT_TRUE(accepts({.cluster = ClusterId{}}, kOurs, {.servers = {member}}));
}

TEST(HeaderOfARequest, MustNameThisServerIfItNamesOne) {
  EXPECT_TRUE(accepts({.cluster = kOurs, .server = {"a"}}));
  EXPECT_FALSE(accepts({.cluster = kOurs, .server = {"c"}}));
}

TEST(HeaderOfAReply, MustComeFromTheServerThatWasAsked) {
  const Server peer{.id = {"b"}, .address = {"b:1"}};
  EXPECT_TRUE(check_reply({}, peer, kOurs));
  EXPECT_TRUE(check_reply({.cluster = kOurs, .server = {"b"}}, peer, kOurs));
  EXPECT_FALSE(check_reply({.cluster = kOther, .server = {"b"}}, peer, kOurs));
  const Result<void> checked = check_reply({.server = {"c"}}, peer, kOurs);
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().detail, "at b:1, the address of b, c answers");
}

// Old versions of hashicorp/raft name servers by their addresses.
TEST(HeaderOfAReply, MayNameAnyServerIfOnlyItsAddressIsKnown) {
  EXPECT_TRUE(check_reply({.server = {"c"}}, {.id = {"b:1"}, .address = {"b:1"}}, kOurs));
}

TEST(RefusedSenders, AreNewOnce) {
  RefusedSenders senders;
  EXPECT_TRUE(senders.is_new(kSender));
  EXPECT_FALSE(senders.is_new(kSender));
}

}  // namespace
}  // namespace proa::driver
