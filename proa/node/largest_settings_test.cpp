// Goal: the largest value of a time or a size means "no limit". No sum with it wraps around.

#include "proa/node/detail/cluster_fixture_test.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;
using testing::SimClusterOptions;

struct LargestSettings : SimulatedServers {
  /// Three founders and a spare server, whose state machines have snapshots.
  void found_with(const std::function<void(SimClusterOptions&)>& adjust) {
    found({.servers = 4, .adjust = [&](SimClusterOptions& options) {
             options.make_fsm = [](std::size_t) { return std::make_shared<TextFsm>(); };
             adjust(options);
           }});
  }
  /// Writes before and after one snapshot of the leader. No other snapshot may follow.
  void expect_only_the_snapshot_asked_for() {
    const std::size_t leader = wait_for_leader();
    add(leader, 5);
    const Result<SnapshotMeta> taken = await(raft(leader).snapshot());
    ASSERT_TRUE(taken) << to_string(taken.error());
    add(leader, 5);
    run_for(5s);
    EXPECT_EQ(cluster->invariants().counters().snapshots_taken, 1U);
  }
};
INSTANTIATE_TEST_SUITE_P(LanesInlineAndNot, LargestSettings, ::testing::Range<std::uint64_t>(1, 4));

TEST_P(LargestSettings, OfTheThresholdsMakeNoSnapshotDue) {
  found_with([](SimClusterOptions& options) {
    options.config.snapshot_interval = 100ms;
    options.config.snapshot_threshold = UINT64_MAX;
    options.config.snapshot_threshold_bytes = UINT64_MAX;
    options.config.trailing_logs = UINT64_MAX;
  });
  expect_only_the_snapshot_asked_for();
}

TEST_P(LargestSettings, OfTheThresholdLetASnapshotCoverManyBarriers) {
  found_with([](SimClusterOptions& options) { options.config.snapshot_threshold = UINT64_MAX; });
  const std::size_t leader = wait_for_leader();
  for (int barrier = 0; barrier < 9000; ++barrier)
    watch(raft(leader).barrier());
  const Result<LogIndex> last = await(raft(leader).barrier());
  ASSERT_TRUE(last) << to_string(last.error());
  const Result<SnapshotMeta> taken = await(raft(leader).snapshot());
  ASSERT_TRUE(taken) << to_string(taken.error());
  EXPECT_EQ(taken->last.index, *last);
}

TEST_P(LargestSettings, OfTheIntervalMakeNoSnapshotDue) {
  found_with([](SimClusterOptions& options) {
    options.config.snapshot_interval = Duration::max();
    options.config.snapshot_threshold = 1;
  });
  expect_only_the_snapshot_asked_for();
}

TEST_P(LargestSettings, OfWithinLetTheOperationComplete) {
  found({});
  const Result<Server> leader = await(raft(0).wait_leader().within(Duration::max()));
  EXPECT_TRUE(leader) << to_string(leader.error());
}

TEST_P(LargestSettings, OfLeaderWaitLetACommandWaitForTheFirstLeader) {
  found({.adjust = [](SimClusterOptions& options) {
    options.wire = testing::Wire::bytes;
    options.config.forward_to_leader = true;
    options.config.leader_wait = Duration::max();
  }});
  const auto read = watch(raft(1).read_index());
  add(0, 1);
  ASSERT_TRUE(run_until([&] { return read->has_value(); }));
  EXPECT_TRUE(**read) << to_string((*read)->error());
}

TEST_P(LargestSettings, OfTheTimeoutsKeepAServerFromCampaigning) {
  found({.adjust = [](SimClusterOptions& options) {
    options.adjust_config = [](std::size_t server, Config& config) {
      if (server != 2) config.heartbeat_timeout = config.election_timeout = Duration::max();
    };
  }});
  ASSERT_EQ(wait_for_leader(), 2U);
  add(2, 5);
  cut_off(2);
  run_for(30s);
  EXPECT_EQ(status(0).role, Role::follower);
  EXPECT_EQ(status(1).role, Role::follower);
}

TEST_P(LargestSettings, OfTheTransportLetEntriesAndSnapshotsArrive) {
  found_with([](SimClusterOptions& options) {
    options.wire = GetParam() == 1 ? testing::Wire::structs : testing::Wire::bytes;
    options.request_limit = Duration::max();
    options.config.trailing_logs = 0;
  });
  const std::size_t leader = wait_for_leader();
  add(leader, 5);
  ASSERT_TRUE(await(raft(leader).snapshot()));
  ASSERT_TRUE(await(raft(leader).add_voter(server(3), LogIndex{})));
  EXPECT_TRUE(
      run_until([this] { return cluster->invariants().counters().snapshots_installed == 1; }));
}

TEST_P(LargestSettings, OfTheSizesRefuseNothing) {
  found({.adjust = [](SimClusterOptions& options) {
    options.wire = testing::Wire::bytes;
    options.config.forward_to_leader = true;
    options.config.inbox_requests_max = options.config.inbox_bytes_max = SIZE_MAX;
    options.config.append_bytes_max = options.config.tail_cache_bytes_max = SIZE_MAX;
  }});
  const std::size_t leader = wait_for_leader();
  for (const std::size_t at : {leader, follower(leader)}) {
    add_at_once(at, 100);
    EXPECT_TRUE(await(raft(at).read_index()));
    EXPECT_TRUE(await(raft(at).barrier()));
  }
  EXPECT_EQ(total(leader), 200);
}

}  // namespace
}  // namespace proa
