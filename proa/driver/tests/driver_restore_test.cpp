#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

/// Raft::restore on the leader `a` of three servers.
struct DriverRestore : DriverOfAServer {
  using DriverOfAServer::DriverOfAServer;
  class State final : public ByteSource {
   public:
    static constexpr std::size_t kBytes = 300'000;  // more than one chunk
    Result<std::size_t> read(std::span<std::byte> buffer) override {
      const std::size_t count = std::min(buffer.size(), left_);
      left_ -= count;
      return count;
    }

   private:
    std::size_t left_ = kBytes;
  };

  void restore() {
    Promise<LogIndex> promise{runtime};
    promise.future().then([this](Result<LogIndex> result) {
      if (result) return answers.push_back("ok" + to_string(*result));
      answers.push_back(std::string{to_string(result.error().code)} +
                        (result.error().outcome == Outcome::unknown ? "?" : ""));
    });
    const SnapshotMeta meta{.last = {{1}, {50}}, .size = State::kBytes};
    EXPECT_EQ(
        inbox->push(RestoreCall{
            .meta = meta, .source = std::make_unique<State>(), .promise = std::move(promise)}),
        Inbox::Pushed::wake_loop);
    runtime->loop().post([this] { driver->take_calls(); });
  }
  std::size_t stored() const { return snapshots->list()->size(); }
};

struct DriverRestoreWithLanes : DriverRestore {
  DriverRestoreWithLanes() : DriverRestore(Setting{.inline_percent = 0}) {}
};

// The snapshot ends beyond the log of every follower, so each of them needs it.
TEST_F(DriverRestore, RestoresTheStateMachineAndRestartsTheLogBehindTheSnapshot) {
  become_leader();
  restore();
  settle();
  EXPECT_EQ(listener->view.snapshot, (LogPosition{{2}, {51}}));
  EXPECT_EQ(stored(), 1U);
  const std::string all = journal.take();
  EXPECT_NE(all.find("restore300000"), std::string::npos) << all;
  EXPECT_NE(all.find("restart51 write52..52"), std::string::npos) << all;
  EXPECT_EQ(answered(), "");  // not before a majority has it
  EXPECT_EQ(metrics->sum("raft.restore"), 1);
  EXPECT_EQ(metrics->values("raft.restoreUserSnapshot").size(), 1U);
  EXPECT_EQ(metrics->last("proa.snapshot.bytes"), 300'000);
}

/// Two reads have their index. The second one waits behind the first until the restore has begun.
struct ReadBehindARestore : DriverRestoreWithLanes {
  ReadBehindARestore() {
    become_leader();
    runtime->block_lane_until(Lane::fsm, scheduler.now() + 5ms);
    restore();
    settle();
    runtime->block_lane_until(Lane::snapshot, scheduler.now() + 20ms);  // for the close
    run_for(6ms);
    runtime->block_lane_until(Lane::fsm, scheduler.now() + 30ms);
    for (const char* name : {"first", "second"}) {
      read(name);
      confirm_leader();
    }
  }
  void confirm_leader() {
    while (!transport->peers["b"]->control.empty()) {
      answer("b", Channel::control, AppendEntriesReply{.term = {2}, .success = true});
      settle();
    }
  }
};

TEST_F(ReadBehindARestore, DoesNotRunBeforeAMajorityHasTheState) {
  run_for(40ms);
  confirm_leader();
  ASSERT_EQ(listener->view.snapshot, (LogPosition{{2}, {51}}));
  EXPECT_EQ(answered(), "first");
  receive_append({}, {}, {3});
  settle();
  EXPECT_EQ(answered(), "leadership_lost? leadership_lost");
  EXPECT_EQ(journal.take().find("second"), std::string::npos);
}

TEST_F(ReadBehindARestore, RunsIfTheStateMachineRefusesTheState) {
  fsm->refuses_bytes = State::kBytes;
  run_for(40ms);
  confirm_leader();
  ASSERT_EQ(listener->view.snapshot, LogPosition{});
  EXPECT_EQ(answered(), "first corrupt second");
}

// The restart is a write of its own. Joined to the waiting append it would lose its place.
TEST_F(DriverRestoreWithLanes, RestartsTheLogAfterTheWritesThatWait) {
  become_leader();
  accept_append("c");
  settle();
  runtime->set_task_max(Lane::log, 60ms);
  propose();
  settle();
  propose(1, std::string(RoundSizes{}.round_bytes, 'x'));  // a full round begins beside the first
  settle();
  ASSERT_EQ(listener->view.last_log.index, LogIndex{4});
  restore();
  run_for(300ms);
  const std::string all = journal.take();
  EXPECT_NE(all.find("write4..4 restart51 write52..52"), std::string::npos) << all;
  EXPECT_EQ(logs->open()->log.entries, (IndexRange{{52}, {52}}));
}

// The next start may refuse the snapshot, and then goes on with the old log.
TEST_F(DriverRestoreWithLanes, IsNotNotedAsTheEndOfTheLogBeforeTheLogRestarts) {
  become_leader();
  journal.take();
  runtime->block_lane_until(Lane::log, scheduler.now() + 50ms);
  restore();
  run_for(10ms);
  ASSERT_EQ(listener->view.snapshot, (LogPosition{{2}, {51}}));
  Fn<void()> close = [this] { driver->close(); };
  runtime->run_on_loop(close);
  driver = nullptr;
  run_for(100ms);
  EXPECT_EQ(journal.take().find("save"), std::string::npos);
}

TEST_F(DriverRestore, IsRefusedWhileAnotherRestoreRuns) {
  become_leader();
  runtime->set_task_max(Lane::snapshot, 60ms);
  restore();
  settle();
  restore();
  settle();
  EXPECT_EQ(answered(), "busy");
  propose();
  settle();
  EXPECT_EQ(answered(), "busy");
  run_for(300ms);
  EXPECT_EQ(listener->view.snapshot, (LogPosition{{2}, {51}}));
}

// The no-op of the new leader, appended in the same turn, must not complete the caller.
TEST_F(DriverRestore, IsRefusedInTheTurnInWhichTheServerBecomesLeader) {
  run_until([this] { return transport->peers.contains("b"); });
  answer("b", Channel::control, RequestPreVoteReply{.term = {2}, .granted = true});
  settle();
  restore();
  answer("b", Channel::control, RequestVoteReply{.term = {2}, .granted = true});
  settle();
  ASSERT_EQ(listener->view.role, core::Role::leader);
  EXPECT_EQ(answered(), "not_leader");
}

TEST_F(DriverRestore, IsRefusedWhileASnapshotIsTaken) {
  become_leader();
  runtime->set_task_max(Lane::snapshot, 60ms);
  Promise<SnapshotMeta> promise{runtime};
  promise.future().then([](const Result<SnapshotMeta>&) {});
  EXPECT_EQ(inbox->push(SnapshotCall{std::move(promise)}), Inbox::Pushed::wake_loop);
  runtime->loop().post([this] { driver->take_calls(); });
  settle();
  restore();
  settle();
  EXPECT_EQ(answered(), "busy");
}

// The lease ends while the state machine is busy. No other server leads, so the term stays.
TEST_F(DriverRestore, ChangesNothingWhenTheLeadershipIsLostWithinTheTerm) {
  become_leader();
  runtime->set_task_max(Lane::fsm, 60s);
  restore();
  run_for(5s);
  ASSERT_NE(listener->view.role, core::Role::leader);
  EXPECT_EQ(answered(), "leadership_lost");
  run_for(60s);
  EXPECT_EQ(listener->view.term, Term{2});
  EXPECT_EQ(listener->view.snapshot, LogPosition{});
  EXPECT_EQ(stored(), 0U);
}

TEST_F(DriverRestore, ThatCannotBeStoredIsRefusedAndTheServerRunsOn) {
  become_leader();
  snapshots->close_fails = refusal(Errc::io_error, "no room");
  restore();
  settle();
  EXPECT_EQ(answered(), "io_error");
  EXPECT_FALSE(listener->failure.has_value());
  EXPECT_EQ(listener->view.snapshot, LogPosition{});
  snapshots->close_fails.reset();
  restore();
  settle();
  EXPECT_EQ(listener->view.snapshot, (LogPosition{{2}, {51}}));
}

// A later start may find the snapshot, but the log would not fit it.
TEST_F(DriverRestore, OfWhichTheSnapshotMayBeOnDiskStopsTheServer) {
  become_leader();
  journal.take();
  snapshots->close_fails =
      Error{.code = Errc::io_error, .outcome = Outcome::unknown, .detail = "a sync failed"};
  restore();
  settle();
  ASSERT_TRUE(listener->failure.has_value());
  EXPECT_EQ(listener->failure->detail, "a sync failed");
  EXPECT_EQ(journal.take().find("save"), std::string::npos) << "nothing is written after an error";
}

}  // namespace
}  // namespace proa::driver
