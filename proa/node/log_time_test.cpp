// Goal: the time of the entries never goes back, and one wrong clock does not move it. Method: the
// state machine answers each command with its time.

#include "proa/node/detail/cluster_fixture_test.hpp"
#include "proa/port/value_fsm.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct StampingFsm final : ValueFsm<std::int64_t> {
  std::any apply_one(std::int64_t& last, const Committed& entry) override {
    return last = entry.appended_at.unix_seconds;
  }
};

struct TimeOfTheLog : SimulatedServers {
  void found_with(std::vector<Duration> ahead) {
    found({.servers = ahead.size(), .adjust = [&](testing::SimClusterOptions& options) {
             options.wire = GetParam() % 2 == 0 ? testing::Wire::bytes : testing::Wire::structs;
             options.config.trailing_logs = 0;
             options.make_fsm = [](std::size_t) { return std::make_shared<StampingFsm>(); };
             for (const Duration one : ahead)
               options.clocks.push_back({.wall_ahead = one});
           }});
  }
  std::int64_t stamp() {
    const Result<Applied> applied = await(raft(wait_for_leader()).apply(bytes_of("now")));
    EXPECT_TRUE(applied);
    return applied ? std::any_cast<std::int64_t>(applied->response) : 0;
  }
  void step_all(Duration by) {
    for (std::size_t at = 0; at < cluster->size(); ++at)
      cluster->step_wall_clock(at, by);
  }
  void lead_at(std::size_t next) {
    const std::size_t leader = wait_for_leader();
    if (leader == next) return;
    ASSERT_TRUE(await(raft(leader).leadership_transfer(server(next).id)));
    ASSERT_EQ(wait_for_leader(), next);
  }
  void restart_all() {
    for (std::size_t at = 0; at < cluster->size(); ++at)
      cluster->crash(at, testing::Crash::power);
    for (std::size_t at = 0; at < cluster->size(); ++at)
      cluster->start(at);
    run_for(3s);
  }
  void expect_shortly_after(std::int64_t earlier) {
    const std::int64_t later = stamp();
    EXPECT_GE(later, earlier);
    EXPECT_LT(later, earlier + 60);
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, TimeOfTheLog, ::testing::Values(1, 2));

TEST_P(TimeOfTheLog, IsThatOfTheMajorityWhicheverServerLeads) {
  found_with({8760h, 0s, 0s});
  for (const Duration step : {0h, -2 * 8760h}) {
    cluster->step_wall_clock(0, step);
    for (const std::size_t leader : {0U, 1U, 0U}) {
      lead_at(leader);
      expect_shortly_after(cluster->runtime(1)->wall_clock().unix_seconds);
    }
  }
}

TEST_P(TimeOfTheLog, IgnoresAWrongClockWhileOneOfThreeIsDown) {
  found_with({0s, 0s, 0s});
  lead_at(2);
  cluster->step_wall_clock(0, -8760h);
  cluster->crash(2, testing::Crash::power);
  run_for(5s);
  lead_at(0);
  run_for(40s);
  expect_shortly_after(cluster->runtime(1)->wall_clock().unix_seconds);
}

TEST_P(TimeOfTheLog, DoesNotGoBackWithAllClocksUnderANewLeaderOrAfterARestart) {
  found_with({0s, 0s, 0s});
  const std::int64_t first = stamp();
  step_all(-1h);
  lead_at(follower(wait_for_leader()));
  expect_shortly_after(first);
  restart_all();
  expect_shortly_after(first);
  run_for(10s);
  expect_shortly_after(first + 4);
}

TEST_P(TimeOfTheLog, DoesNotGoBackIfTheLogIsEmptyBehindASnapshot) {
  found_with({0s});
  const std::int64_t first = stamp();
  ASSERT_TRUE(await(raft(0).snapshot()));
  run_for(1s);
  step_all(-1h);
  restart_all();
  expect_shortly_after(first);
}

TEST_P(TimeOfTheLog, ComesWithTheSnapshotOfALeader) {
  found_with({0s, 0s, 0s});
  lead_at(0);
  cluster->crash(2, testing::Crash::power);
  run_for(10s);
  const std::int64_t first = stamp();
  const Result<SnapshotMeta> stored = await(raft(0).snapshot());
  ASSERT_TRUE(stored);
  run_for(1s);
  step_all(-1h);
  cluster->start(2);
  ASSERT_TRUE(run_until([&] { return status(2).snapshot == stored->last; }));
  lead_at(2);
  expect_shortly_after(first);
}

TEST_P(TimeOfTheLog, BeginsAgainAtTheClocksAfterARestore) {
  found_with({1h, 1h, 1h});
  stamp();
  step_all(-1h);
  restart_all();
  const std::size_t leader = wait_for_leader();
  stamp();
  ASSERT_TRUE(await(raft(leader).snapshot()));
  Result<OpenSnapshot> backup = await(raft(leader).open_snapshot());
  cluster->invariants().restore_asked(leader);
  ASSERT_TRUE(await(raft(leader).restore(backup.value().meta, std::move(backup->state))));
  run_for(1s);
  lead_at(follower(leader));
  expect_shortly_after(cluster->runtime(0)->wall_clock().unix_seconds);
}

}  // namespace
}  // namespace proa
