#include <algorithm>

#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

/// One caller that proposes its next command when the last one has completed.
struct SteadyLoad : SimulatedServers {
  void start(bool majority_first) {
    found({.adjust = [&](testing::SimClusterOptions& options) {
      options.config.majority_first = majority_first;
      options.disk.sync_min = options.disk.sync_max = 100us;
    }});
    leader = wait_for_leader();
    propose();
  }
  void propose() {
    is_open = true;
    raft(leader).apply(bytes_of(std::int64_t{1})).then([this](const Result<Applied>& applied) {
      is_open = false;
      if (!applied) return;
      EXPECT_EQ(std::any_cast<std::int64_t>(applied->response), ++acknowledged);
      if (!stopped) propose();
    });
  }
  /// Returns whether the leader has committed an entry that it has not sent to one follower. Stops
  /// then, or after the first trial.
  bool run_until_a_follower_is_held() {
    bool is_held = false;
    EXPECT_TRUE(run_until([&] {
      const Status now = status(leader);
      is_held = acknowledged > 10 && std::ranges::any_of(now.peers, [&](const PeerProgress& peer) {
                  return peer.in_flight == 0 && peer.next_index <= now.commit_index;
                });
      return is_held || acknowledged > 200;
    }));
    return is_held;
  }
  void TearDown() override {
    stopped = true;
    EXPECT_TRUE(run_until([this] { return !is_open; }));
    SimulatedServers::TearDown();
  }

  std::size_t leader = 0;
  std::int64_t acknowledged = 0;
  bool is_open = false;
  bool stopped = false;
};
INSTANTIATE_TEST_SUITE_P(Seeds, SteadyLoad, ::testing::Values(1, 2, 3));

TEST_P(SteadyLoad, GoesToAllFollowersAtOnceWithoutMajorityFirst) {
  start(false);
  EXPECT_FALSE(run_until_a_follower_is_held());
}

TEST_P(SteadyLoad, ReachesTheHeldFollowerAfterItEnds) {
  start(true);
  ASSERT_TRUE(run_until_a_follower_is_held());
  stopped = true;
  const auto all_have_the_log = [this] {
    const Status now = status(leader);
    return !is_open && std::ranges::all_of(now.peers, [&](const PeerProgress& peer) {
      return peer.match_index == now.last_log.index;
    });
  };
  EXPECT_TRUE(run_until(all_have_the_log, 10ms));
}

TEST_P(SteadyLoad, LosesNoAcknowledgedCommandWithALeaderThatHoldsAFollower) {
  start(true);
  ASSERT_TRUE(run_until_a_follower_is_held());
  cut_off(leader);
  ASSERT_TRUE(run_until([this] { return !is_open && cluster->leader() != leader; }));
  const std::size_t next_leader = wait_for_leader();
  add(next_leader, 1);
  EXPECT_GT(total(next_leader), acknowledged);
}

}  // namespace
}  // namespace proa
