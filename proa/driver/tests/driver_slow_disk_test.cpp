#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

constexpr Duration kStall = 200ms;

/// A leader with Config::apply_before_sync. Its log lane begins no task for kStall.
struct DriverBeforeItsSync : DriverOfAServer {
  DriverBeforeItsSync()
      : DriverOfAServer(
            {.inline_percent = 0, .tail_cache_bytes_max = 0, .apply_before_sync = true}) {
    become_leader();
    commit(0);
    runtime->block_lane_until(Lane::log, scheduler.now() + kStall);
  }

  /// Both followers accept what they get.
  void commit(std::size_t count = 1, const std::string& command = "command") {
    propose(count, command);
    run_for(5ms);
    for (const char* name : {"b", "c"}) {
      while (!transport->peers[name]->append.empty()) {
        accept_append(name);
        settle();
      }
    }
  }
  void take_snapshot() {
    Promise<SnapshotMeta> promise{runtime};
    promise.future().then([this](Result<SnapshotMeta> meta) {
      answers.emplace_back(meta ? "snapshot" + to_string(meta->last.index)
                                : std::string{to_string(meta.error().code)});
    });
    EXPECT_EQ(inbox->push(SnapshotCall{std::move(promise)}), Inbox::Pushed::wake_loop);
    runtime->loop().post([this] { driver->take_calls(); });
    settle();
  }
  /// Both followers answer every request, but neither begins an election.
  void follow_for(Duration time) {
    for (const Instant end = scheduler.now() + time; scheduler.now() < end; commit(0)) {
      for (const char* name : {"b", "c"}) {
        const auto& control = transport->peers[name]->control;
        if (control.empty()) continue;
        const bool is_transfer = std::holds_alternative<TimeoutNowRequest>(control.front().request);
        answer(name, Channel::control,
               is_transfer ? Result<Reply>{fail(Errc::peer_unreachable, "closed")}
                           : Reply{AppendEntriesReply{.term = {2}, .success = true}});
      }
    }
  }
  void shut_down() {
    runtime->loop().post([this] { driver->shut_down(Promise<void>{runtime}); });
    settle();
  }
  LogIndex last_on_disk() const { return logs->open()->log.entries.last; }
};

TEST_F(DriverBeforeItsSync, AnswersWhatItsFollowersHaveSynced) {
  commit();
  commit();
  EXPECT_EQ(answered(), "ok3 ok4");
  EXPECT_EQ(last_on_disk(), LogIndex{2});
  run_for(kStall);
  EXPECT_EQ(last_on_disk(), LogIndex{4});
  EXPECT_EQ(metrics->values("proa.write.stage_seconds{sync}").size(), 2U);
}

TEST_F(DriverBeforeItsSync, BeginsNoRoundWhileItsDiskLacksTooMuch) {
  commit(1, std::string(RoundSizes{}.undurable_bytes / 2, 'x'));
  commit(1, std::string(RoundSizes{}.undurable_bytes / 2, 'x'));
  commit();
  EXPECT_EQ(answered(), "ok3 ok4");
  run_for(kStall);
  commit(0);
  EXPECT_EQ(answered(), "ok5");
}

// The state machine lags too, so that its next entry has left the cache.
TEST_F(DriverBeforeItsSync, ReadsNoEntriesThatItsDiskLacks) {
  runtime->block_lane_until(Lane::fsm, scheduler.now() + 3 * kStall / 2);
  commit();
  commit();
  run_for(kStall);
  runtime->block_lane_until(Lane::log, scheduler.now() + 2 * kStall);
  commit();
  journal.take();
  run_for(kStall / 2);
  EXPECT_NE(journal.take().find("read4..4 apply4..4 apply5..5"), std::string::npos);
  EXPECT_EQ(last_on_disk(), LogIndex{4});
}

TEST_F(DriverBeforeItsSync, StoresASnapshotOnlyAfterItsEntries) {
  fsm->snapshot_is_copy = true;
  commit();
  take_snapshot();
  commit();
  EXPECT_EQ(answered(), "ok3 ok4");
  EXPECT_EQ(snapshots->list()->size(), 0U);
  run_for(kStall);
  EXPECT_EQ(answered(), "snapshot3");
}

TEST_F(DriverBeforeItsSync, SaysThatCommandsWaitedLongForAViewThatIsNoCopy) {
  logger->is_enabled = true;
  commit();
  run_for(kStall);
  runtime->block_lane_until(Lane::snapshot, scheduler.now() + 1100ms);
  take_snapshot();
  run_for(1200ms);
  EXPECT_EQ(std::ranges::count_if(
                logger->lines,
                [](const std::string& line) { return line.contains("commands waited 1."); }),
            1);
}

TEST_F(DriverBeforeItsSync, AppliesNothingWhileAViewThatIsNoCopyWaits) {
  commit();
  take_snapshot();
  commit();
  EXPECT_EQ(answered(), "ok3");
  run_for(kStall);
  EXPECT_EQ(answers.size(), 2U);
  EXPECT_EQ(listener->view.snapshot.index, LogIndex{3});
}

// The reader lane passes on that the earlier snapshot has begun to write.
TEST_F(DriverBeforeItsSync, IsNotResumedByTheSnapshotBeforeTheOneThatWaits) {
  runtime->block_lane_until(Lane::reader, scheduler.now() + kStall / 2);
  take_snapshot();
  commit();
  take_snapshot();
  commit();
  run_for(kStall / 2);
  EXPECT_EQ(answered(), "snapshot1 ok3");
}

TEST_F(DriverBeforeItsSync, FailsAWaitingSnapshotIfItsDiskHangs) {
  runtime->block_lane_until(Lane::log, scheduler.now() + 1h);
  commit();
  take_snapshot();
  run_for(10s);
  EXPECT_EQ(answered(), "ok3 io_error");
}

TEST_F(DriverBeforeItsSync, StoresNoWaitingSnapshotAfterAFailedWrite) {
  logs->fails = true;
  commit();
  take_snapshot();
  run_until([this] { return listener->has_ended; });
  settle();
  EXPECT_EQ(answered(), "ok3 shutdown");
  EXPECT_EQ(snapshots->list()->size(), 0U);
}

TEST_F(DriverBeforeItsSync, WritesWhatItHasAnsweredBeforeItStops) {
  commit();
  commit();
  shut_down();
  receive_append({.term = {2}, .index = {4}}, {}, {3});
  settle();
  logger->is_enabled = true;
  run_until([this] { return listener->has_ended; });
  EXPECT_EQ(last_on_disk(), LogIndex{4});
  EXPECT_EQ(logger->lines, std::vector<std::string>{});
}

TEST_F(DriverBeforeItsSync, WritesThatAlsoIfItLeadsNoMore) {
  commit();
  commit();
  receive_append({.term = {2}, .index = {4}}, {}, {3});
  settle();
  shut_down();
  run_until([this] { return listener->has_ended; });
  EXPECT_EQ(last_on_disk(), LogIndex{4});
}

TEST_F(DriverBeforeItsSync, TakesNoMoreCommandsAfterAFailedTransferBeforeItStops) {
  commit();
  shut_down();
  follow_for(kStall / 2);
  ASSERT_EQ(listener->view.role, core::Role::leader);
  EXPECT_EQ(inbox->push(Proposal{}), Inbox::Pushed::closed);
}

TEST_F(DriverBeforeItsSync, GivesItsDiskTimeOfItsOwnAfterASlowTransfer) {
  const Duration election = Config{}.election_timeout;
  runtime->block_lane_until(Lane::log, scheduler.now() + 3 * election + kStall);
  commit();
  commit();
  shut_down();
  run_until([this] { return listener->has_ended; });
  EXPECT_EQ(last_on_disk(), LogIndex{4});
}

// The stop waits for that transfer. Its own then fails too.
TEST_F(DriverBeforeItsSync, WritesWhatItHasAnsweredAfterTheFailedTransferOfACaller) {
  commit();
  commit();
  ASSERT_EQ(answered(), "ok3 ok4");
  EXPECT_EQ(inbox->push(TransferCall{.promise = Promise<void>{runtime}}), Inbox::Pushed::wake_loop);
  runtime->loop().post([this] { driver->take_calls(); });
  settle();
  shut_down();
  follow_for(kStall / 2);
  EXPECT_EQ(inbox->push(Proposal{}), Inbox::Pushed::closed);
  EXPECT_EQ(last_on_disk(), LogIndex{2});
  run_until([this] { return listener->has_ended; });
  EXPECT_EQ(last_on_disk(), LogIndex{4});
}

// The transfer times out, because c is late. Its reply arrives in the turn before the stop.
TEST_F(DriverBeforeItsSync, AnswersNothingBeforeItsSyncOnceItsStopIsDue) {
  const Duration election = Config{}.election_timeout;
  runtime->block_lane_until(Lane::log, scheduler.now() + election + kStall);
  propose();
  settle();
  runtime->loop().post([this, election] {
    driver->shut_down(Promise<void>{runtime});
    runtime->start_timer(runtime->now() + election, [this] { accept_append("c"); });
  });
  logger->is_enabled = true;
  for (const Instant limit = scheduler.now() + 2 * election; transport->peers.contains("b");) {
    ASSERT_LT(scheduler.now(), limit) << "the server does not stop";
    if (!transport->peers["b"]->append.empty()) accept_append("b");
    if (!transport->peers["b"]->control.empty())
      answer("b", Channel::control, AppendEntriesReply{.term = {2}, .success = true});
    settle();
  }
  run_until([this] { return listener->has_ended; });
  settle();
  EXPECT_EQ(listener->view.commit_index, LogIndex{3});
  EXPECT_EQ(answered(), "shutdown?");
  EXPECT_EQ(logger->lines, std::vector<std::string>{});
}

TEST_F(DriverBeforeItsSync, WarnsIfItStopsBeforeItsDiskHasWhatItHasAnswered) {
  commit();
  logger->is_enabled = true;
  Fn<void()> close = [this] { driver->close(); };
  runtime->run_on_loop(close);
  ASSERT_EQ(logger->lines.size(), 1U);
  EXPECT_NE(logger->lines[0].find("applied up to 3, but its log may end at 2"), std::string::npos);
}

}  // namespace
}  // namespace proa::driver
