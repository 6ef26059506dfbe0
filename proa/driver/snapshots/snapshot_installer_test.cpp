#include "proa/driver/snapshots/snapshot_installer.hpp"

#include "proa/driver/tests/parts_fixture_test.hpp"

namespace proa::driver {
namespace {

struct SnapshotInstallerOfAFollower : PartsOfADriver {
  /// Leader `b` of term 2 sends a snapshot that ends at index 9.
  IncomingSnapshot incoming(std::uint64_t size) {
    return {.request = {.term = {2},
                        .leader = {.id = {"b"}, .address = {"b"}},
                        .snapshot = {.last = {{2}, {9}}, .size = size}},
            .state = state};
  }
  void push_state(std::size_t bytes) {
    state->try_push(SharedBytes::take(std::vector<std::byte>(bytes)));
    state->finish({});
  }
  void send_state(std::size_t bytes) {
    push_state(bytes);
    settle();
  }
  void send_until_the_restore_begins(std::size_t bytes) {
    push_state(bytes);
    while (!applier.long_work() && scheduler.run_next()) {
    }
  }

  std::shared_ptr<BytePipe> state = std::make_shared<BytePipe>();
  SnapshotPause pause{runtime, logger};
  SnapshotInstaller installer{
      {.runtime = runtime, .snapshots = snapshots, .logger = logger, .logs = logs},
      {.applier = applier,
       .callers = callers,
       .snapshot_lane = *snapshot_lane,
       .pause = pause,
       .turn = turn},
      [] { return false; }};
};

TEST_F(SnapshotInstallerOfAFollower, StoresTheSnapshotRestoresItAndTellsTheCore) {
  installer.start({4}, incoming(12));
  send_state(12);
  EXPECT_EQ(journal.take(), "view restore12");
  EXPECT_EQ(applier.applied(), LogIndex{9});
  const auto installed = turn.take<core::SnapshotInstalled>();
  EXPECT_EQ(installed.id, core::RequestId{4});
  EXPECT_FALSE(installed.error.has_value());
  EXPECT_FALSE(installer.busy());
}

TEST_F(SnapshotInstallerOfAFollower, RemovesOldSnapshotsAfterItHasToldTheCore) {
  installer.start({4}, incoming(12));
  send_until_the_restore_begins(12);
  runtime->block_lane_until(Lane::snapshot, runtime->now() + std::chrono::hours{1});
  settle();
  EXPECT_FALSE(turn.take<core::SnapshotInstalled>().error.has_value());
  EXPECT_EQ(snapshots->closes, 0U);
  runtime->block_lane_until(Lane::snapshot, runtime->now());
  settle();
  EXPECT_EQ(snapshots->closes, 1U);
}

TEST_F(SnapshotInstallerOfAFollower, RemovesOldSnapshotsBeforeTheRestoreOnAFullDisk) {
  logs->disk_is_full = true;
  installer.start({4}, incoming(12));
  send_until_the_restore_begins(12);
  EXPECT_EQ(snapshots->closes, 1U);
}

TEST_F(SnapshotInstallerOfAFollower, ClosesTheSinkOnceIfTheStoreAllowsNoLateRemoval) {
  snapshots->removes_late = false;
  installer.start({4}, incoming(12));
  send_until_the_restore_begins(12);
  EXPECT_EQ(snapshots->closes, 1U);
  settle();
  EXPECT_FALSE(turn.take<core::SnapshotInstalled>().error.has_value());
  EXPECT_EQ(snapshots->closes, 1U);
}

TEST_F(SnapshotInstallerOfAFollower, RemovesOldSnapshotsBeforeTheRestoreThatFollowsARefusal) {
  const auto closes_before_restore = [this](std::size_t bytes) {
    state = std::make_shared<BytePipe>();
    snapshots->closes = 0;
    installer.start({4}, incoming(bytes));
    send_until_the_restore_begins(bytes);
    const std::size_t closes = snapshots->closes;
    settle();
    return closes;
  };
  fsm->refuses_bytes = 12;
  EXPECT_EQ(closes_before_restore(12), 0U);
  EXPECT_EQ(closes_before_restore(13), 1U);
  EXPECT_EQ(closes_before_restore(13), 0U);
}

TEST_F(SnapshotInstallerOfAFollower, AReceiverWithoutALogRemovesOldSnapshotsAtOnce) {
  SnapshotReceiver receiver({.runtime = runtime, .snapshots = snapshots, .logger = logger},
                            *snapshot_lane, incoming(12));
  std::string id;
  receiver.start([&id](const Result<std::string>& stored) { id = stored.value_or(""); });
  send_state(12);
  ASSERT_EQ(snapshots->list()->size(), 1U);
  EXPECT_EQ(id, snapshots->list()->front().id);
  EXPECT_EQ(snapshots->closes, 1U);
}

TEST_F(SnapshotInstallerOfAFollower, TellsTheCoreWhenTheSnapshotIsIncomplete) {
  installer.start({4}, incoming(12));
  send_state(11);
  EXPECT_EQ(journal.take(), "");
  EXPECT_TRUE(turn.take<core::SnapshotInstalled>().error.has_value());
  EXPECT_TRUE(snapshots->list()->empty());
}

// The state machine never ran these entries, so it has no response to them.
TEST_F(SnapshotInstallerOfAFollower, FailsTheCallersWhoseEntriesTheSnapshotCovers) {
  add_entry(9, "covered");
  add_entry(10, "later");
  installer.start({4}, incoming(12));
  send_state(12);
  EXPECT_EQ(answered(), "covered:aborted_by_restore?");
}

TEST_F(SnapshotInstallerOfAFollower, KeepsTheStateWhenTheStateMachineRefusesTheSnapshot) {
  fsm->refuses_bytes = 12;
  installer.start({4}, incoming(12));
  send_state(12);
  settle();
  EXPECT_EQ(journal.take(), "view restore12 restore10");
  EXPECT_EQ(applier.applied(), LogIndex{});
  const auto installed = turn.take<core::SnapshotInstalled>();
  ASSERT_TRUE(installed.error.has_value());
  EXPECT_EQ(installed.error->detail,
            "the state machine cannot restore the snapshot of b up to 2/9: this is no state");
  EXPECT_FALSE(turn.failure.has_value());
  EXPECT_TRUE(snapshots->list()->empty());
  EXPECT_EQ(snapshots->closes, 0U) << "the old snapshots stay";
  EXPECT_FALSE(installer.busy());
}

TEST_F(SnapshotInstallerOfAFollower, StopsTheServerWhenTheStateBeforeIsLostToo) {
  fsm->restore_fails = true;
  installer.start({4}, incoming(12));
  send_state(12);
  ASSERT_TRUE(turn.failure.has_value());
  EXPECT_TRUE(turn.inputs.empty());
}

/// A snapshot may stay stored although the state machine has not restored it.
struct LeftOverSnapshot : SnapshotInstallerOfAFollower {
  bool stops_the_server(LogIndex leader_commit) {
    state = std::make_shared<BytePipe>();
    IncomingSnapshot snapshot = incoming(12);
    snapshot.request.leader_commit = leader_commit;
    installer.start({4}, snapshot);
    send_state(12);
    settle();
    if (turn.failure) return true;
    EXPECT_TRUE(turn.take<core::SnapshotInstalled>().error.has_value());
    return false;
  }
};

TEST_F(LeftOverSnapshot, OfAFailedCloseStopsTheServerUnlessAMajorityHasIt) {
  snapshots->close_fails = refusal(Errc::io_error, "no room");
  EXPECT_FALSE(stops_the_server({9}));
  snapshots->close_fails->outcome = Outcome::unknown;
  EXPECT_FALSE(stops_the_server({10}));
  EXPECT_TRUE(stops_the_server({9}));
}

TEST_F(LeftOverSnapshot, OfAFailedRemovalStopsTheServerUnlessAMajorityHasIt) {
  fsm->refuses_bytes = 12;
  snapshots->removes = false;
  EXPECT_FALSE(stops_the_server({10}));
  EXPECT_TRUE(stops_the_server({9}));
}

TEST_F(SnapshotInstallerOfAFollower, RemovesASnapshotThatIsRefusedDuringAStop) {
  fsm->refuses_bytes = 12;
  installer.start({4}, incoming(12));
  send_until_the_restore_begins(12);
  ASSERT_EQ(snapshots->list()->size(), 1U);
  installer.stop();
  settle();
  EXPECT_TRUE(turn.inputs.empty());
  EXPECT_TRUE(snapshots->list()->empty());
  EXPECT_EQ(snapshots->closes, 0U) << "the old snapshots stay";
}

TEST_F(SnapshotInstallerOfAFollower, CancelsTheTransferWhenItsLeaderIsReplaced) {
  installer.start({4}, incoming(12));
  installer.on_term({2});
  EXPECT_FALSE(state->stopped().has_value());
  installer.on_term({3});
  EXPECT_TRUE(state->stopped().has_value());
  settle();
  EXPECT_TRUE(turn.take<core::SnapshotInstalled>().error.has_value());
}

TEST_F(SnapshotInstallerOfAFollower, CallsNothingAfterAStop) {
  installer.start({4}, incoming(12));
  installer.stop();
  send_state(12);
  EXPECT_TRUE(turn.inputs.empty());
  EXPECT_FALSE(turn.failure.has_value());
  EXPECT_TRUE(snapshots->list()->empty());
}

}  // namespace
}  // namespace proa::driver
