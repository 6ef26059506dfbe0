#include "proa/driver/turn/errors.hpp"

#include <gtest/gtest.h>

namespace proa::driver {
namespace {

const Server kMember{.suffrage = Suffrage::nonvoter, .id = {"n1"}, .address = {"10.0.0.1:7000"}};

core::View view_with(Sender leader) {
  core::View view;
  view.leader = std::move(leader);
  view.latest_configuration.configuration.servers = {kMember};
  return view;
}

TEST(LeaderOf, TakesSuffrageFromTheConfiguration) {
  EXPECT_EQ(leader_of(view_with({.id = {"n1"}, .address = {"10.0.0.1:7000"}})), kMember);
  const Server unknown{.id = {"n2"}, .address = {"10.0.0.2:7000"}};
  EXPECT_EQ(leader_of(view_with({.id = unknown.id, .address = unknown.address})), unknown);
  EXPECT_EQ(leader_of(core::View{}), std::nullopt);
}

// Old versions of hashicorp/raft send no id.
TEST(LeaderOf, FindsTheIdOfALeaderThatSendsItsAddressOnly) {
  EXPECT_EQ(leader_of(view_with({.address = {"10.0.0.1:7000"}})), kMember);
}

}  // namespace
}  // namespace proa::driver
