#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

using ::testing::HasSubstr;

const Sent kPreVote{.term = {2}, .kind = SentKind::vote};

/// Server a after bootstrap_cluster and its first election timeout.
Consensus unbootstrapped_server() {
  StoredState stored{.hard_state = {.term = {1}, .cluster = {7}}};
  stored.log.log = entries_of({1}, {1}, {{voters({a, b, c}), {1}}});
  Consensus server{t0, options_for({.pre_vote = true}), stored};
  server.step(late(), DeadlineReached{});
  EXPECT_EQ(server.take_effects().send_now.size(), 2U) << "requests for pre-votes";
  return server;
}

Input pre_vote_granted(const ServerId& from) {
  return replied(from, RequestPreVoteReply{.term = {2}, .granted = true}, kPreVote);
}
Input failed(const ServerId& to, bool is_other_cluster = false) {
  return RequestFailed{.to = to, .what = kPreVote, .is_other_cluster = is_other_cluster};
}
bool campaigns(const Consensus& server) { return server.view().term == Term{2}; }

TEST(FirstElection, WaitsUntilEveryServerHasAnswered) {
  Consensus server = unbootstrapped_server();
  server.step(late(), pre_vote_granted(b));
  EXPECT_FALSE(campaigns(server)) << "c may belong to another cluster";
  server.step(late(), replied(c, RequestPreVoteReply{.term = {2}}, kPreVote));
  EXPECT_TRUE(campaigns(server));
}

TEST(FirstElection, DoesNotWaitForAServerThatIsDown) {
  Consensus server = unbootstrapped_server();
  server.step(late(), pre_vote_granted(b));
  server.step(late(), failed(c));
  EXPECT_TRUE(campaigns(server));
}

TEST(FirstElection, WaitsNoLongerThanAnElectionTimeout) {
  Consensus server = unbootstrapped_server();
  server.step(late(), pre_vote_granted(b));
  server.step(late(late()), DeadlineReached{});
  EXPECT_TRUE(campaigns(server));
}

// The third server ran alone before and has data, which would be missing in the new cluster.
TEST(FirstElection, IsNotHeldWhileAServerBelongsToAnotherCluster) {
  Consensus server = unbootstrapped_server();
  server.step(late(), failed(c, true));
  server.step(late(), pre_vote_granted(b));
  server.step(late(late()), DeadlineReached{});
  server.take_effects();
  server.step(late(late()), pre_vote_granted(b));
  server.step(late(late()), failed(c));
  EXPECT_FALSE(campaigns(server)) << "it is down now, but still has its data";
  EXPECT_THAT(server.view().bootstrap_obstacle, HasSubstr("c at c:1 belongs to another cluster"));

  server.step(late(late()), Proposed{.first = {1}});
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.complete.size(), 1U);
  EXPECT_THAT(effects.complete[0].error->detail, HasSubstr("c at c:1 belongs to another cluster"));

  server.step(late(late()), pre_vote_granted(c));
  EXPECT_TRUE(campaigns(server)) << "it was set up anew";
  EXPECT_EQ(server.view().bootstrap_obstacle, "");
}

// A cluster that has committed entries goes on with any majority.
TEST(FirstElection, IsTheOnlyOneThatWaits) {
  StoredState stored{.hard_state = {.term = {1}, .cluster = {7}}};
  stored.log.log = entries_of({1, 1}, {1}, {{voters({a, b, c}), {1}}});
  Consensus server{t0, options_for({.pre_vote = true}), stored};
  server.step(late(), DeadlineReached{});
  server.step(late(), failed(c, true));
  server.step(late(), pre_vote_granted(b));
  EXPECT_TRUE(campaigns(server));
}

}  // namespace
}  // namespace proa::core::test
