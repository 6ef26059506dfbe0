#include "proa/driver/snapshots/user_restore.hpp"

#include "proa/driver/tests/parts_fixture_test.hpp"

namespace proa::driver {
namespace {

class Zeros final : public ByteSource {
 public:
  explicit Zeros(std::size_t bytes) : left_(bytes) {}
  Result<std::size_t> read(std::span<std::byte> buffer) override {
    const std::size_t count = std::min(buffer.size(), left_);
    left_ -= count;
    return count;
  }

 private:
  std::size_t left_;
};

/// A user's state for a cluster of one server, which leads in term 1.
struct UserRestoreOfALeader : PartsOfADriver {
  UserRestoreOfALeader() {
    core.step(core.deadline(), core::DeadlineReached{});
    for (int write = 0; write < 2; ++write) {  // its vote, then its first entry
      const core::Effects effects = core.take_effects();
      if (effects.write) core.step(runtime->now(), core::Persisted{effects.write->ticket});
    }
    EXPECT_TRUE(core.leads());
  }
  static core::StoredState one_server() {
    core::StoredState restored;
    restored.snapshot = SnapshotMeta{
        .last = {{1}, {1}},
        .configuration = {.configuration = {.servers = {{.id = {"a"}, .address = {"a"}}}},
                          .index = {1}}};
    restored.hard_state.term = {1};
    return restored;
  }
  static core::Options options() {
    Config config;
    config.local_id = {"a"};
    return core::options_of(config, {"a"}, 1);
  }
  void start(std::size_t bytes, std::size_t extra_bytes = 0) {
    restore.start({.meta = {.last = {{1}, {50}}, .size = bytes},
                   .source = std::make_unique<Zeros>(bytes + extra_bytes),
                   .promise = caller<LogIndex>("restore")});
    id = turn.take<core::RestoreRequested>().id;
  }
  core::RestoreOrder order() const {
    return {.id = id, .last = {core.view().term, {51}}, .configuration = {.index = {2}}};
  }
  void copy() {
    restore.copy(order());
    settle();
    EXPECT_EQ(turn.take<core::RestoreClosing>().id, id);
  }
  /// Until the core is told that the snapshot is stored.
  void store() {
    restore.copy(order());
    while (turn.inputs.size() < 2 && scheduler.run_next()) {
    }
    EXPECT_EQ(turn.take<core::RestoreClosing>().id, id);
    EXPECT_EQ(turn.take<core::RestoreStored>().id, id);
  }
  /// Until the snapshot is stored and the loop does not know that yet.
  void depose_during_the_close() {
    restore.copy(order());
    while (snapshots->list()->empty() && scheduler.run_next()) {
    }
    EXPECT_EQ(turn.take<core::RestoreClosing>().id, id);
    core.step(runtime->now(), core::Replied<AppendEntriesReply>{.message = {.term = {9}}});
    restore.on_failed(id);
    EXPECT_TRUE(restore.busy());
  }
  /// Until the state machine has answered.
  void copy_and_restore() {
    store();
    settle();
  }

  core::Consensus core{runtime->now(), options(), one_server()};
  UserRestore restore{{.runtime = runtime, .snapshots = snapshots, .logger = logger},
                      {.core = core,
                       .applier = applier,
                       .callers = callers,
                       .snapshot_lane = *snapshot_lane,
                       .turn = turn}};
  core::ProposalId id = {};
};

TEST_F(UserRestoreOfALeader, StoresTheStateTellsTheCoreAndRestoresTheStateMachine) {
  start(300'000);
  copy_and_restore();
  EXPECT_FALSE(turn.take<core::RestoreEnded>().error.has_value());
  EXPECT_EQ(journal.take(), "view restore300000");
  EXPECT_EQ(applier.applied(), LogIndex{51});
  EXPECT_TRUE(restore.busy());
  restore.on_appended(id);
  EXPECT_FALSE(restore.busy());
}

// That takes seconds for a large one, and the loop must send heartbeats.
TEST_F(UserRestoreOfALeader, RemovesOldSnapshotsOnTheLane) {
  start(10);
  store();
  runtime->block_lane_until(Lane::snapshot, runtime->now() + std::chrono::hours{1});
  settle();
  EXPECT_EQ(applier.applied(), LogIndex{51});
  EXPECT_EQ(snapshots->closes, 0U);
  runtime->block_lane_until(Lane::snapshot, runtime->now());
  settle();
  EXPECT_EQ(snapshots->closes, 1U);
}

TEST_F(UserRestoreOfALeader, FailsTheCallersWhoseCommandsTheStateReplaces) {
  add_entry(2, "change");
  add_entry(3, "command");
  start(10);
  copy_and_restore();
  EXPECT_EQ(answered(), "change:aborted_by_restore? command:aborted_by_restore?");
}

TEST_F(UserRestoreOfALeader, KeepsTheCallersIfTheStateMachineRefusesTheState) {
  ASSERT_TRUE((*snapshots->create(*one_server().snapshot))->close());
  fsm->refuses_bytes = 7;
  add_entry(3, "command");
  start(7);
  copy_and_restore();
  EXPECT_EQ(answered(), "");
  EXPECT_TRUE(turn.take<core::RestoreEnded>().error.has_value());
  EXPECT_FALSE(turn.failure.has_value());
}

// The next start would find it.
TEST_F(UserRestoreOfALeader, RemovesARefusedSnapshotAlsoWhileTheServerStops) {
  ASSERT_TRUE((*snapshots->create(*one_server().snapshot))->close());
  fsm->refuses_bytes = 7;
  start(7);
  store();
  restore.stop();
  settle();
  EXPECT_EQ(snapshots->list()->size(), 1U);
}

// No other server gets the snapshot, so they keep a committed command.
TEST_F(UserRestoreOfALeader, AbortsNoCommandOnceTheServerHasStopped) {
  add_entry(3, "command");
  start(10);
  store();
  restore.stop();
  settle();
  EXPECT_EQ(answered(), "");
}

// The core has dropped the log for the snapshot.
TEST_F(UserRestoreOfALeader, StopsADeposedServerWhoseStateMachineRefusesTheState) {
  fsm->refuses_bytes = 7;
  start(7);
  store();
  core.step(runtime->now(), core::Replied<AppendEntriesReply>{.message = {.term = {9}}});
  settle();
  EXPECT_TRUE(turn.failure.has_value());
  EXPECT_EQ(snapshots->list()->size(), 1U);
}

TEST_F(UserRestoreOfALeader, TellsTheCoreWhenTheStateCannotBeStored) {
  snapshots->close_fails = refusal(Errc::io_error, "no room");
  start(10);
  copy();
  EXPECT_TRUE(turn.take<core::RestoreEnded>().error.has_value());
  EXPECT_FALSE(turn.failure.has_value());
}

// An endless source would fill the disk, and the leader refuses commands meanwhile.
TEST_F(UserRestoreOfALeader, StopsReadingASourceThatExceedsItsSize) {
  start(10, std::size_t{4} << 20);
  restore.copy(order());
  settle();
  const Error error = turn.take<core::RestoreEnded>().error.value();
  EXPECT_EQ(error.detail, "the state has more than the 10 bytes that its description says");
  EXPECT_EQ(error.outcome, Outcome::not_executed);
}

// Its syncs may take longer than the leader's lease.
TEST_F(UserRestoreOfALeader, ClosesTheSnapshotOnTheLane) {
  start(10);
  restore.copy(order());
  while (turn.inputs.empty() && scheduler.run_next()) {
  }
  EXPECT_EQ(turn.take<core::RestoreClosing>().id, id);
  EXPECT_TRUE(snapshots->list()->empty());
  restore.on_failed(id);
  settle();
  EXPECT_TRUE(snapshots->list()->empty());
  EXPECT_TRUE(turn.take<core::RestoreEnded>().error.has_value());
  EXPECT_FALSE(restore.busy());
}

TEST_F(UserRestoreOfALeader, StopsAServerThatIsDeposedDuringTheCloseAndHasNoOtherSnapshot) {
  snapshots->removes_late = false;
  start(10);
  depose_during_the_close();
  settle();
  EXPECT_EQ(snapshots->list()->size(), 1U);
  EXPECT_TRUE(turn.failure.has_value());
  EXPECT_TRUE(turn.inputs.empty());
}

TEST_F(UserRestoreOfALeader, RemovesTheSnapshotOfAServerThatIsDeposedDuringTheClose) {
  start(10);
  depose_during_the_close();
  ASSERT_TRUE((*snapshots->create(*one_server().snapshot))->close());
  settle();
  EXPECT_TRUE(turn.take<core::RestoreEnded>().error.has_value());
  EXPECT_EQ(snapshots->list()->front().last, one_server().snapshot->last);
  EXPECT_EQ(journal.take(), "");
  EXPECT_FALSE(restore.busy());
}

// A later start may find the snapshot, but the log would not fit it.
TEST_F(UserRestoreOfALeader, StopsTheServerWhenTheSnapshotMayBeOnDisk) {
  snapshots->close_fails = refusal(Errc::io_error, "a sync has failed");
  snapshots->close_fails->outcome = Outcome::unknown;
  start(10);
  copy();
  EXPECT_TRUE(turn.failure.has_value());
  EXPECT_TRUE(turn.inputs.empty());
}

TEST_F(UserRestoreOfALeader, LeavesNothingBehindWhenTheCoreRefusesIt) {
  start(300'000);
  restore.copy(order());
  restore.on_failed(id);
  settle();
  EXPECT_FALSE(restore.busy());
  EXPECT_TRUE(turn.inputs.empty());
  EXPECT_TRUE(snapshots->list()->empty());
}

}  // namespace
}  // namespace proa::driver
