#include <algorithm>
#include <array>

#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

/// Disks that do not finish a write for a while. The loops of the servers go on. Election and
/// heartbeat timeout are one second.
struct AHungDisk : SimulatedServers {
  void hang(std::size_t server, Duration time) { cluster->disk(server).stall_next_sync(time); }
  std::size_t leaders() {
    std::size_t count = 0;
    for (std::size_t server = 0; server < cluster->size(); ++server)
      count += status(server).role == Role::leader ? 1 : 0;
    return count;
  }
  /// Founds a cluster whose leader hangs in a write that its followers have. Returns the leader.
  std::size_t found_with_an_open_write() {
    found({});
    const std::size_t leader = wait_for_leader();
    add(leader, 1);
    hang(leader, 30s);
    watch(raft(leader).apply(bytes_of(std::int64_t{1})));
    run_for(100ms);
    return leader;
  }
};
// Every third seed runs no task of a lane on the loop.
INSTANTIATE_TEST_SUITE_P(LanesNotInline, AHungDisk, ::testing::Values(3, 6, 9, 12));

TEST_P(AHungDisk, CostsItsServerTheLeadershipAndNothingElse) {
  found({});
  const std::size_t before = wait_for_leader();
  add(before, 5);
  hang(before, 30s);
  const auto hanging = watch(raft(before).apply(bytes_of(std::int64_t{1})));
  const auto limited = watch(raft(before).apply(bytes_of(std::int64_t{1})).within(200ms));
  run_for(300ms);
  ASSERT_TRUE(limited->has_value()) << "within ends in time";
  EXPECT_EQ((*limited)->error().code, Errc::deadline);
  EXPECT_LT(status(before).durable_index, status(before).last_log.index);

  ASSERT_TRUE(run_until([&] { return cluster->leader() != before; }, 2s));
  ASSERT_TRUE(run_until([&] { return hanging->has_value(); }, 100ms));
  ASSERT_FALSE(**hanging) << "it was not applied here";
  EXPECT_EQ((*hanging)->error().code, Errc::leadership_lost);
  EXPECT_EQ((*hanging)->error().outcome, Outcome::unknown);
  EXPECT_EQ(status(before).role, Role::follower);

  const std::size_t after = wait_for_leader();
  ASSERT_NE(after, before);
  const Term term = status(after).term;
  add(after, 5);
  run_for(20s);
  EXPECT_EQ(status(after).term, term) << "the server with the hung disk does not campaign";
  EXPECT_TRUE(run_until([&] { return total(before) == 12; }, 20s)) << "its disk is back";
  EXPECT_EQ(leaders(), 1U);
}

TEST_P(AHungDisk, DoesNotKeepReadsWaiting) {
  const std::size_t leader = found_with_an_open_write();
  const auto read =
      watch(raft(leader).read(ReadLevel::linearizable, [&] { return total(leader); }));
  ASSERT_TRUE(run_until([&] { return read->has_value(); }, 100ms));
  ASSERT_TRUE(**read);
  EXPECT_EQ(***read, 1);
}

TEST_P(AHungDisk, DoesNotKeepCallersWaitingForAnIndex) {
  const std::size_t leader = found_with_an_open_write();
  const auto wait = watch(raft(leader).wait_applied(status(leader).last_log.index));
  ASSERT_TRUE(run_until([&] { return wait->has_value(); }, 3s));
  ASSERT_FALSE(**wait);
  EXPECT_EQ((*wait)->error().code, Errc::leadership_lost);
  EXPECT_EQ((*wait)->error().outcome, Outcome::not_executed);
}

TEST_P(AHungDisk, OfAFollowerEndsTheCallsThatWaitForIt) {
  found({});
  const std::size_t leader = wait_for_leader();
  add(leader, 1);
  const std::size_t follower = leader == 0 ? 1 : 0;
  const LogIndex next_entry = next(status(leader).last_log.index);
  hang(follower, 30s);
  const auto wait = watch(raft(follower).wait_applied(next_entry));
  add(leader, 1);
  ASSERT_TRUE(run_until([&] { return wait->has_value(); }, 3s));
  ASSERT_FALSE(**wait);
  EXPECT_EQ((*wait)->error().code, Errc::io_error);
  ASSERT_TRUE((*wait)->error().leader);
  EXPECT_EQ((*wait)->error().leader->id, status(leader).leader->id);

  run_for(30s);
  EXPECT_TRUE(await(raft(follower).wait_applied(next_entry))) << "its disk is back";
}

TEST_P(AHungDisk, ThatCannotBeReadForTwoFollowersCostsTheLeadershipOnceTheyAreNeeded) {
  found({.servers = 5, .founders = 5, .adjust = [](testing::SimClusterOptions& options) {
           options.config.tail_cache_bytes_max = 0;
         }});
  const std::size_t before = wait_for_leader();
  const std::array lagging{(before + 1) % 5, (before + 2) % 5};
  for (const std::size_t server : lagging)
    cluster->crash(server, testing::Crash::process);
  add(before, 5);
  cluster->runtime(before)->block_lane_until(Lane::reader, cluster->scheduler().now() + 100s);
  for (const std::size_t server : lagging)
    cluster->start(server);
  run_for(20s);
  ASSERT_EQ(cluster->leader(), before);

  cluster->crash((before + 3) % 5, testing::Crash::process);
  EXPECT_EQ(await(raft(before).apply(bytes_of(std::int64_t{1}))).error().code,
            Errc::leadership_lost);
  const std::size_t after = (before + 4) % 5;
  ASSERT_TRUE(run_until([&] { return cluster->leader() == after; }, 3s));
  add(after, 1);
  run_for(100s);
}

// Servers may share a disk. No other server does better then.
TEST_P(AHungDisk, CostsNoLeadershipIfAllDisksHangForAMoment) {
  found({});
  const std::size_t leader = wait_for_leader();
  add(leader, 5);
  const Term term = status(leader).term;
  for (std::size_t server = 0; server < 3; ++server)
    hang(server, 1500ms);
  add(leader, 5);
  EXPECT_EQ(status(leader).term, term);
}

// 9 MiB may take twice as long, on every disk.
TEST_P(AHungDisk, IsNotOneThatStoresALargeCommand) {
  found({});
  const std::size_t leader = wait_for_leader();
  add(leader, 5);
  const Term term = status(leader).term;
  for (std::size_t server = 0; server < 3; ++server)
    hang(server, 3s);
  const std::string command(std::size_t{9} << 20, 'x');
  EXPECT_TRUE(await(raft(leader).apply(SharedBytes::copy_of(command))));
  EXPECT_EQ(status(leader).term, term);
}

TEST_P(AHungDisk, OfALeaderThatNoServerCanReplaceEndsItsLeadership) {
  found({});
  const std::size_t leader = wait_for_leader();
  add(leader, 5);
  for (std::size_t server = 0; server < 3; ++server)
    hang(server, 10s);
  const auto hanging = watch(raft(leader).apply(bytes_of(std::int64_t{1})));
  ASSERT_TRUE(run_until([&] { return hanging->has_value(); }, 3s));
  EXPECT_EQ((*hanging)->error().code, Errc::leadership_lost);
  EXPECT_EQ((*hanging)->error().outcome, Outcome::unknown);
  EXPECT_EQ(leaders(), 0U);
  run_for(10s);
  add(wait_for_leader(), 1);
}

TEST_P(AHungDisk, LeavesTheOnlyServerItsLeadership) {
  found({.servers = 1, .founders = 1});
  const std::size_t leader = wait_for_leader();
  const Term term = status(leader).term;
  hang(leader, 10s);
  add(leader, 1);
  EXPECT_EQ(status(leader).term, term);
}

struct AHungStateMachine : SimulatedServers {};
INSTANTIATE_TEST_SUITE_P(LanesNotInline, AHungStateMachine, ::testing::Values(3, 6, 9, 12));

TEST_P(AHungStateMachine, CostsItsServerTheLeadership) {
  found({});
  const std::size_t before = wait_for_leader();
  add(before, 5);
  cluster->set_lane_slow(before, Lane::fsm, 24h);
  const auto hanging = watch(raft(before).apply(bytes_of(std::int64_t{1})));
  ASSERT_TRUE(run_until([&] { return hanging->has_value(); }, 3s));
  ASSERT_FALSE(**hanging);
  EXPECT_EQ((*hanging)->error().code, Errc::leadership_lost);
  EXPECT_EQ((*hanging)->error().outcome, Outcome::unknown);
  ASSERT_TRUE(run_until([&] { return cluster->leader() != before; }));
  const std::size_t after = wait_for_leader();
  ASSERT_NE(after, before);
  add(after, 5);
  EXPECT_EQ(total(after), 11);
}

TEST_P(AHungStateMachine, KeepsOnlyTheCallerOfARunningQueryWaitingAfterAShutdown) {
  found({.servers = 1, .founders = 1});
  add(wait_for_leader(), 5);
  cluster->set_lane_slow(0, Lane::fsm, 24h);
  const auto read = watch(raft(0).read(ReadLevel::stale, [] { return 1; }));
  const auto command = watch(raft(0).apply(bytes_of(std::int64_t{1})));
  run_for(500ms);
  const auto shutdown = watch(raft(0).shutdown());
  ASSERT_TRUE(run_until([&] { return command->has_value(); }, 10s));
  ASSERT_FALSE(**command);
  EXPECT_EQ((*command)->error().code, Errc::shutdown);
  run_for(10s);
  EXPECT_FALSE(read->has_value()) << "the query may refer to variables of its caller";
  EXPECT_FALSE(shutdown->has_value()) << "the state machine is still in use";
}

}  // namespace
}  // namespace proa
