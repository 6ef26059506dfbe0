#include "proa/base/detail/recorded_metrics_test.hpp"
#include "proa/driver/load_metrics.hpp"
#include "proa/driver/rounds/round_times.hpp"
#include "proa/driver/state_metrics.hpp"
#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

const Instant t0{1h};

struct Measured : ::testing::Test {
  std::shared_ptr<RecordedMetrics> metrics = std::make_shared<RecordedMetrics>();
};

struct RoundTimesOfALeader : Measured {
  auto stage(const std::string& name) {
    return metrics->values("proa.write.stage_seconds{" + name + "}").size();
  }
  RoundTimes times{metrics};
};

TEST_F(RoundTimesOfALeader, HaveOneSampleForEachRoundAndStage) {
  times.on_appended({.begun = t0, .last = {10}}, t0 + 1s);
  times.on_progress({.synced = {9}, .committed = {10}, .applied = {8}}, t0 + 2s);
  times.on_answered(t0 + 2s);
  EXPECT_EQ(stage("append") + stage("commit"), 2U);
  EXPECT_EQ(stage("sync") + stage("apply") + stage("answer"), 0U);

  times.on_appended({.begun = t0 + 2s, .last = {12}}, t0 + 2s);
  times.on_progress({.synced = {12}, .committed = {12}, .applied = {12}}, t0 + 5s);
  times.on_answered(t0 + 6s);
  for (const char* name : {"append", "sync", "commit", "apply", "answer"})
    EXPECT_EQ(stage(name), 2U) << name;
  EXPECT_EQ(metrics->last("proa.write.stage_seconds{answer}"), 4);
  EXPECT_EQ(metrics->sum("raft.commitTime"), 2 + 3);
  EXPECT_TRUE(times.idle());
}

TEST_F(RoundTimesOfALeader, LeaveOutRoundsWhoseOutcomeIsUnknown) {
  times.on_appended({.begun = t0, .last = {10}}, t0);
  times.on_progress({.synced = {10}, .committed = {5}, .applied = {5}}, t0);
  times.drop();
  times.on_appended({.begun = t0, .last = {8}}, t0);  // entry 10 was replaced
  times.on_progress({.synced = {8}, .committed = {8}, .applied = {8}}, t0);
  times.on_answered(t0);
  EXPECT_EQ(stage("sync"), 2U);
  EXPECT_EQ(stage("answer"), 1U);
}

TEST_F(RoundTimesOfALeader, AreBounded) {
  for (std::uint64_t last = 1; last <= 2 * RoundTimes::kRoundsMax; ++last)
    times.on_appended({.begun = t0, .last = {last}}, t0);
  times.on_progress({.synced = {1000}, .committed = {1000}, .applied = {1000}}, t0);
  EXPECT_EQ(stage("commit"), RoundTimes::kRoundsMax);
}

struct StateOfAServer : Measured {
  /// The counters that one turn increases.
  std::vector<std::string> turn(core::Role role, std::uint64_t term, bool deadline = false,
                                const core::Effects& effects = {}) {
    metrics->forget();
    if (deadline) state.on_deadline();
    state.on_effects(effects, {.role = role, .term = {term}});
    return metrics->names();
  }
  StateMetrics state{metrics};
};

TEST_F(StateOfAServer, CountsRolesAndTheTimeoutsThatChangeThem) {
  using Names = std::vector<std::string>;
  using core::Role;
  EXPECT_EQ(turn(Role::follower, 1), Names{"raft.state.follower"});
  EXPECT_EQ(turn(Role::follower, 1, true), Names{});
  EXPECT_EQ(turn(Role::candidate, 1, true),
            (Names{"raft.state.candidate", "raft.transition.heartbeat_timeout"}));
  EXPECT_EQ(turn(Role::leader, 2), Names{"raft.state.leader"});
  EXPECT_EQ(turn(Role::follower, 2, true),
            (Names{"raft.state.follower", "raft.transition.leader_lease_timeout"}));
  EXPECT_EQ(turn(Role::candidate, 3), Names{"raft.state.candidate"}) << "of a transfer";
}

TEST_F(StateOfAServer, TellsALostMajorityFromOtherEndsOfALeadership) {
  using core::Role;
  const std::vector<std::string> only_role{"raft.state.follower"};
  turn(Role::leader, 1);
  EXPECT_EQ(turn(Role::follower, 2, true), only_role) << "a newer term";
  turn(Role::leader, 3);
  core::Effects hangs;
  hangs.incidents.push_back({.kind = core::Incident::Kind::stalled});
  EXPECT_EQ(turn(Role::follower, 3, true, hangs), only_role);
}

TEST_F(StateOfAServer, SetsAGaugeWhenItsValueChanges) {
  core::View view{.role = core::Role::leader, .term = {3}, .commit_index = {7}};
  view.configurations_revision = 1;
  state.on_turn_end(view, {6});
  state.on_turn_end(view, {7});
  EXPECT_EQ(metrics->values("proa.leads").size(), 1U);
  EXPECT_EQ(metrics->values("proa.applied_index").size(), 2U);
  EXPECT_EQ(metrics->last("proa.applied_index"), 7);
  EXPECT_EQ(metrics->last("raft.peers"), 0);
  state.on_end();
  EXPECT_EQ(metrics->last("proa.leads"), 0);
}

TEST_F(Measured, LoadIsTheShareOfEachSecondInTurns) {
  LoadMetrics load{metrics, t0};
  load.on_turn_begin(t0);
  load.on_turn_begin(t0 + 100ms);
  load.on_turn_end(t0 + 200ms, true);  // the next turn follows at once
  load.on_turn_begin(t0 + 250ms);
  load.on_turn_end(t0 + 500ms, false);
  load.on_fsm_work(250ms);
  EXPECT_FALSE(load.report_if_due(t0 + 999ms));
  EXPECT_TRUE(load.report_if_due(t0 + 1s));
  EXPECT_EQ(metrics->last("raft.thread.main.saturation"), 0.5);
  EXPECT_EQ(metrics->last("raft.thread.fsm.saturation"), 0.25);
  // An end without a beginning, as in hashicorp/raft's TestSaturationMetric_IncorrectUsage.
  load.on_turn_end(t0 + 1500ms, false);
  EXPECT_TRUE(load.report_if_due(t0 + 2s));
  EXPECT_EQ(metrics->last("raft.thread.main.saturation"), 0);
}

TEST_F(Measured, LoadIsAllWorkOfTheLoopIfTheRuntimeMeasuresIt) {
  LoadMetrics load{metrics, t0};
  EXPECT_FALSE(load.report_if_due(t0, 7s));
  load.on_turn_begin(t0);
  load.on_turn_end(t0 + 100ms, false);
  EXPECT_TRUE(load.report_if_due(t0 + 1s, 7750ms));
  EXPECT_EQ(metrics->last("raft.thread.main.saturation"), 0.75);
  EXPECT_TRUE(load.report_if_due(t0 + 2s, 8s));
  EXPECT_EQ(metrics->last("raft.thread.main.saturation"), 0.25);
}

TEST_F(DriverOfAServer, ReportsAFullDiskWithoutAProposal) {
  for (const bool is_full : {true, false}) {
    logs->disk_is_full = is_full;
    run_for(3 * LoadMetrics::kPeriod);
    EXPECT_EQ(metrics->last("proa.log.full"), is_full ? 1 : 0);
  }
}

TEST_F(DriverOfAServer, ReportsARoundAsOneWhateverItsSize) {
  become_leader();
  metrics->forget();
  propose(10);
  settle();
  for (int request = 0; request < 3; ++request) {
    accept_append("b");
    settle();
  }
  EXPECT_EQ(metrics->sum("raft.apply"), 10);
  EXPECT_EQ(metrics->values("raft.apply").size(), 1U);
  EXPECT_EQ(metrics->last("proa.write.round_entries"), 10);
  EXPECT_EQ(metrics->last("raft.leader.dispatchNumLogs"), 10);
  EXPECT_EQ(metrics->sum("raft.replication.appendEntries.logs{b}"), 10);
  EXPECT_EQ(metrics->values("proa.write.stage_seconds{answer}").size(), 1U);
  EXPECT_EQ(metrics->last("proa.commit_index"), 12);
}

TEST_F(DriverOfAServer, ReportsHowManyProposalsWait) {
  become_leader();
  propose();
  settle();
  propose(3);
  run_for(100ms);  // they wake no loop, but heartbeats do
  EXPECT_EQ(metrics->last("proa.inbox.proposals"), 3);
  accept_append("b");
  settle();
  EXPECT_EQ(metrics->last("proa.inbox.proposals"), 0);
}

}  // namespace
}  // namespace proa::driver
