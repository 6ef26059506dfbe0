// Goal: a call whose time has passed keeps no memory, and its command is not executed later if it
// had not left the server. Method: calls wait for a leader, an index or a round that does not come.

#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct ACallWithALimit : SimulatedServers {
  ACallWithALimit() {
    found({.adjust = [](testing::SimClusterOptions& options) {
      options.wire = testing::Wire::bytes;
      options.config.forward_to_leader = true;
      options.config.leader_wait = 10min;
    }});
    leader = wait_for_leader();
    other = follower(leader);
  }
  void lose_leader() {
    cut_off(other);
    ASSERT_TRUE(run_until([&] { return !status(other).leader; }));
  }
  Future<Applied> add_for(std::size_t at, std::uint64_t client, std::int64_t number) {
    return raft(at).apply({.command = bytes_of(number), .client = client});
  }
  /// The state of a future owns the runtime, so this counts the calls that keep memory.
  long owners(std::size_t at) { return cluster->runtime(at)->weak_from_this().use_count(); }
  template <class T>
  static void expect_dropped(const Result<T>& result) {
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().code, Errc::deadline);
    EXPECT_EQ(result.error().outcome, Outcome::not_executed);
  }

  std::size_t leader = 0;
  std::size_t other = 0;
};
INSTANTIATE_TEST_SUITE_P(Seeds, ACallWithALimit, ::testing::Values(1, 2));

TEST_P(ACallWithALimit, KeepsNoMemoryAfterIt) {
  lose_leader();
  cluster->runtime(other)->block_lane_until(Lane::fsm, cluster->scheduler().now() + 20s);
  Raft& alone = raft(other);
  const long before = owners(other);
  for (int call = 0; call < 100; ++call) {
    watch(alone.wait_applied({1'000'000}).within(1ms));
    watch(alone.wait_leader().within(1ms));
    watch(alone.stopped().within(1ms));
    watch(alone.read_index().within(1ms));
    watch(alone.read(ReadLevel::linearizable, [] {}).within(1ms));
    watch(alone.read(ReadLevel::stale, [] {}).within(1ms));
    watch(alone.barrier().within(1ms));
    watch(alone.apply(bytes_of(std::int64_t{1})).within(1ms));
    run_for(2ms);
  }
  run_for(5s);
  EXPECT_LT(owners(other), before + 20);
}

TEST_P(ACallWithALimit, DropsACommandThatWaitsForALeader) {
  lose_leader();
  const auto patient = watch(add_for(other, 0, 10));
  expect_dropped(await(add_for(other, 0, 1).within(10ms)));
  cluster->heal_links();
  ASSERT_TRUE(run_until([&] { return patient->has_value(); }));
  add(other, 1);
  EXPECT_EQ(total(other), 11);
}

TEST_P(ACallWithALimit, DropsACommandThatWaitsForARoundButNotOneInTheLog) {
  cluster->set_network({.delay_min = 20ms, .delay_max = 20ms});
  const auto appended = watch(add_for(leader, 0, 10).within(5ms));
  run_for(1ms);
  expect_dropped(await(add_for(leader, 0, 100).within(5ms)));
  EXPECT_EQ(appended->value().error().outcome, Outcome::unknown);
  add(leader, 1);
  EXPECT_EQ(total(leader), 11);
}

TEST_P(ACallWithALimit, HasAnUnknownOutcomeOnceItIsSentToTheLeader) {
  cluster->set_network({.delay_min = 20ms, .delay_max = 20ms});
  EXPECT_EQ(await(add_for(other, 0, 10).within(5ms)).error().outcome, Outcome::unknown);
  add(other, 1);
  EXPECT_EQ(total(other), 11);
}

TEST_P(ACallWithALimit, WithdrawsOnlyTheHeldCommandsOfOneClient) {
  lose_leader();
  cluster->set_network({.delay_min = 20ms, .delay_max = 20ms});
  watch(add_for(leader, 7, 1));
  run_for(1ms);
  for (const std::size_t at : {leader, other}) {
    const auto held = watch(add_for(at, 7, 1000));
    watch(add_for(at, 8, 10));
    run_for(1ms);
    ASSERT_TRUE(await(raft(at).withdraw(7)));
    expect_dropped(held->value());
  }
  cluster->heal_links();
  add(other, 1);
  EXPECT_EQ(total(other), 22);
}

}  // namespace
}  // namespace proa
