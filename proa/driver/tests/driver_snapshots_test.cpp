#include <set>

#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

/// Snapshots that server `a` of three takes, sends and receives.
struct DriverSnapshots : DriverOfAServer {
  void take_snapshot() {
    Promise<SnapshotMeta> promise{runtime};
    promise.future().then([this](Result<SnapshotMeta> meta) {
      if (meta) return answers.push_back(to_string(meta->last) + ":" + std::to_string(meta->size));
      answers.emplace_back(to_string(meta.error().code));
    });
    const Inbox::Pushed pushed = inbox->push(SnapshotCall{std::move(promise)});
    if (pushed != Inbox::Pushed::wake_loop) return;
    runtime->loop().post([this] {
      if (driver != nullptr) driver->take_calls();
    });
  }
  std::size_t stored() const { return snapshots->list()->size(); }

  void commit_one(const std::string& command = "command") {
    propose(1, command);
    settle();
    accept_append("b");
    settle();
    answered();
    journal.take();
  }
  void commit_and_take_snapshot() {
    commit_one();
    take_snapshot();
    settle();
    answered();
    journal.take();
  }
  void lag_far_behind(const std::string& name) {
    answer(name, Channel::append,
           AppendEntriesReply{.term = {2},
                              .last_log = {1},
                              .no_retry_backoff = true,
                              .header = {.cluster = ClusterId{}}});
    settle();
  }
  /// `a` leads and has compacted its log up to 3, and c needs older entries.
  void need_to_send() {
    become_leader();
    commit_and_take_snapshot();
    lag_far_behind("c");
  }
  void keep_behind_a_snapshot(std::uint64_t entries) {
    ReloadableConfig config;
    config.trailing_logs = entries;
    reload(config);
  }
  void reload(const ReloadableConfig& config) {
    EXPECT_EQ(inbox->push(ReloadCall{config}), Inbox::Pushed::wake_loop);
    runtime->loop().post([this] { driver->take_calls(); });
    settle();
  }
  /// b answers, so `a` stays leader.
  void run_until_c_gets_a_snapshot() {
    for (Duration waited{}; waited < 10s && transport->peers["c"]->snapshots.empty();
         waited += 1ms) {
      for (const Channel channel : {Channel::control, Channel::append}) {
        auto& open = channel == Channel::control ? transport->peers["b"]->control
                                                 : transport->peers["b"]->append;
        if (!open.empty()) answer("b", channel, AppendEntriesReply{.term = {2}, .success = true});
      }
      settle();
    }
    ASSERT_FALSE(transport->peers["c"]->snapshots.empty());
    settle();
  }
  ScriptedPeer::Snapshot& sent() { return transport->peers["c"]->snapshots.front(); }
};

TEST_F(DriverSnapshots, AreTakenOnRequestAndTheLogIsCompactedBehindThem) {
  become_leader();
  commit_one();
  const std::size_t prepared = logs->prepared;
  take_snapshot();
  settle();
  EXPECT_EQ(answered(), "2/3:10");
  EXPECT_EQ(journal.take(), "view compact3");
  EXPECT_LT(prepared, logs->prepared) << "the freed segments are prepared";
  EXPECT_EQ(listener->view.snapshot, (LogPosition{{2}, {3}}));
}

// Rewriting one large key must not fill the disk between two checks of the number of entries.
TEST_F(DriverSnapshots, AreDueByBytesWithoutAWaitForTheInterval) {
  become_leader();
  ReloadableConfig config;
  config.snapshot_threshold_bytes = 400;
  reload(config);
  for (int written = 0; written < 40; ++written)
    commit_one();
  EXPECT_GT(stored(), 0U);
  const IndexRange left = logs->open()->log.entries;
  EXPECT_LT(left.size(), 20U) << "although trailing_logs is 10240";
}

TEST_F(DriverSnapshots, AreDueAfterARandomPartOfTheBytes) {
  become_leader();
  ReloadableConfig config;
  config.snapshot_threshold_bytes = 64 * std::uint64_t{10'100};
  reload(config);
  std::set<std::uint64_t> entries_between;
  for (int written = 0; written < 2000; ++written) {
    const LogIndex before = listener->view.snapshot.index;
    commit_one(std::string(10'000, 'x'));
    const LogIndex after = listener->view.snapshot.index;
    if (LogIndex{} < before && before < after) entries_between.insert(after.value - before.value);
  }
  ASSERT_GE(entries_between.size(), 10U);
  EXPECT_GE(*entries_between.begin(), 56U);
  EXPECT_LE(*entries_between.rbegin(), 72U);
}

TEST_F(DriverSnapshots, AreNotDueAgainForTheEntriesOfTheOneBeingWritten) {
  fsm->snapshot_is_copy = true;
  become_leader();
  for (int written = 0; written < 20; ++written)
    commit_one();
  ReloadableConfig config;
  config.snapshot_threshold_bytes = 400;
  reload(config);
  runtime->block_lane_until(Lane::snapshot, scheduler.now() + 100ms);
  commit_one();  // begins the snapshot
  commit_one();
  run_for(200ms);
  EXPECT_EQ(listener->view.snapshot.index, LogIndex{22});
}

TEST_F(DriverSnapshots, NeedNotBeNewForTheCompactionOfAFullLog) {
  become_leader();
  keep_behind_a_snapshot(100);
  commit_and_take_snapshot();
  ReloadableConfig config;
  config.trailing_logs = 1;
  config.snapshot_interval = 10ms;
  reload(config);
  run_for(30ms);
  EXPECT_EQ(logs->open()->log.entries.first, LogIndex{1});
  logs->disk_is_full = true;
  run_for(30ms);
  EXPECT_EQ(logs->open()->log.entries.first, LogIndex{3});
  EXPECT_EQ(stored(), 1U);
}

struct DriverWithAFullLog : DriverOfAServer {
  DriverWithAFullLog()
      : DriverOfAServer({.snapshot = SnapshotMeta{.last = {{1}, {1}}}, .disk_is_full = true}) {}
};

TEST_F(DriverWithAFullLog, CompactsItAtTheStart) {
  settle();
  EXPECT_EQ(logs->open()->log.entries.first, LogIndex{2});
}

TEST_F(DriverSnapshots, FreeSegmentsThatArePreparedInSteps) {
  become_leader();
  commit_one();
  logs->to_prepare = 3;
  const std::size_t prepared = logs->prepared;
  take_snapshot();
  settle();
  EXPECT_EQ(logs->prepared, prepared + 3);
}

TEST_F(DriverSnapshots, AreRefusedWhenNothingWasAppliedSinceTheLastOne) {
  become_leader();
  take_snapshot();
  settle();
  EXPECT_EQ(answered(), "1/1:10") << "without the no-op";
  take_snapshot();
  settle();
  EXPECT_EQ(answered(), "nothing_new_to_snapshot");
}

TEST_F(DriverSnapshots, ThatCannotBeWrittenLeaveNothingBehindAndTheServerRunsOn) {
  become_leader();
  commit_one();
  fsm->write_fails = true;
  take_snapshot();
  settle();
  EXPECT_EQ(answered(), "io_error");
  EXPECT_EQ(stored(), 0U);
  EXPECT_EQ(journal.take(), "view");
  EXPECT_FALSE(listener->failure.has_value());
}

TEST_F(DriverSnapshots, ThatFailedAreNotRepeatedAtOnce) {
  become_leader();
  ReloadableConfig config;
  config.snapshot_threshold_bytes = 400;
  reload(config);
  fsm->write_fails = true;
  for (int written = 0; written < 40; ++written)
    commit_one();
  fsm->write_fails = false;
  commit_one();
  run_for(4s);
  EXPECT_EQ(stored(), 0U);
  run_for(3s);  // the first turn after the pause
  EXPECT_EQ(stored(), 1U);
}

TEST_F(DriverSnapshots, CompleteEveryCallerWhenTheServerIsShutDown) {
  become_leader();
  take_snapshot();
  take_snapshot();
  Fn<void()> close = [this] {
    driver->take_calls();
    driver->close();
  };
  runtime->run_on_loop(close);
  driver = nullptr;
  settle();
  EXPECT_EQ(answered(), "shutdown shutdown");
}

// The caller got an error, so no log line may say that the snapshot is stored.
TEST_F(DriverSnapshots, AreNotLoggedWhenTheServerHasStoppedMeanwhile) {
  logger->is_enabled = true;
  become_leader();
  runtime->set_task_max(Lane::snapshot, 200ms);
  take_snapshot();
  run_until([this] { return stored() == 1; });
  logs->fails = true;
  propose();
  settle();
  ASSERT_TRUE(listener->failure.has_value());
  logger->lines.clear();
  run_until([this] { return listener->has_ended; });
  EXPECT_TRUE(logger->lines.empty()) << logger->lines.front();
  EXPECT_EQ(answered(), "shutdown? shutdown");
  const std::uint64_t tasks = runtime->counters(Lane::snapshot).lane_tasks;
  run_for(1s);
  EXPECT_EQ(runtime->counters(Lane::snapshot).lane_tasks, tasks)
      << "the lanes are idle when the server has ended";
}

TEST_F(DriverSnapshots, AreNotWrittenOnceTheServerHasStopped) {
  become_leader();
  runtime->set_task_max(Lane::fsm, 200ms);
  take_snapshot();
  settle();
  ASSERT_EQ(journal.take(), "view");
  logs->fails = true;
  propose();
  run_until([this] { return listener->has_ended; });
  run_for(1s);
  EXPECT_EQ(answered(), "shutdown? shutdown");
  EXPECT_EQ(stored(), 0U);
}

// The log size is checked once in each snapshot_interval.
TEST_F(DriverSnapshots, AreTakenWhenTheLogHasGrownByTheThreshold) {
  become_leader();
  ReloadableConfig config;
  config.snapshot_interval = 10ms;
  config.snapshot_threshold = 2;
  config.trailing_logs = 0;
  reload(config);
  run_for(30ms);
  EXPECT_EQ(stored(), 1U) << "without a wait for the interval from before the reload";
}

// Paper §7.
TEST_F(DriverSnapshots, AreSentInPlaceOfCompactedEntries) {
  logger->is_enabled = true;  // no line may mention a failure
  need_to_send();
  EXPECT_EQ(journal.take(), "snapshot3>c");
  EXPECT_EQ(sent().request.snapshot.size, 10U);
  EXPECT_EQ(sent().state->try_pull().chunk.size(), 10U);
  settle();
  EXPECT_TRUE(sent().state->try_pull().end.has_value());
  runtime->loop().post([this] {
    sent().done(Reply{InstallSnapshotReply{.term = {2}, .success = true}});
    transport->peers["c"]->snapshots.pop_front();
  });
  commit_one();
  EXPECT_EQ(word_for(transport->peers["c"]->append.back().request), "append4..4");
  for (const std::string& line : logger->lines)
    EXPECT_EQ(line.find("cannot be read"), std::string::npos) << line;
}

// The removed server still gets its snapshot.
TEST_F(DriverSnapshots, KeepTheLinkToAServerThatIsRemovedMeanwhile) {
  need_to_send();
  while (!transport->peers["c"]->control.empty()) {
    answer("c", Channel::control, fail(Errc::peer_unreachable, "no answer in time"));
    settle();
  }
  Promise<LogIndex> promise{runtime};
  promise.future().then([](Result<LogIndex>) {});
  const core::ChangeRequested removal{
      .kind = core::ChangeKind::remove_server, .server = {.id = {"c"}}, .is_forced = true};
  EXPECT_EQ(inbox->push(ChangeCall{.change = removal, .promise = std::move(promise)}),
            Inbox::Pushed::wake_loop);
  runtime->loop().post([this] { driver->take_calls(); });
  settle();
  accept_append("b");
  settle();
  ASSERT_TRUE(transport->peers.contains("c"));
  EXPECT_FALSE(sent().state->stopped().has_value());
  runtime->loop().post([this] {
    ScriptedPeer::Snapshot answered = std::move(sent());
    transport->peers["c"]->snapshots.pop_front();
    answered.done(Reply{InstallSnapshotReply{.term = {2}, .success = true}});
  });
  settle();
  while (transport->peers.contains("c") && !transport->peers["c"]->append.empty()) {
    accept_append("c");
    settle();
  }
  EXPECT_FALSE(transport->peers.contains("c"));
}

// The log still has every entry after the older one.
TEST_F(DriverSnapshots, AreOlderOnesWhenTheNewestCannotBeRead) {
  become_leader();
  commit_and_take_snapshot();
  keep_behind_a_snapshot(100);
  commit_and_take_snapshot();
  snapshots->make_newest_unreadable();
  logger->is_enabled = true;
  lag_far_behind("c");
  EXPECT_EQ(journal.take(), "snapshot3>c");
  ASSERT_FALSE(logger->lines.empty());
  EXPECT_NE(logger->lines.back().find("newer ones cannot be read"), std::string::npos);
}

TEST_F(DriverSnapshots, AreOlderOnesAlsoWithoutALogger) {
  become_leader();
  commit_and_take_snapshot();
  keep_behind_a_snapshot(100);
  commit_and_take_snapshot();
  snapshots->make_newest_unreadable();
  lag_far_behind("c");
  EXPECT_EQ(journal.take(), "snapshot3>c");
}

TEST_F(DriverSnapshots, AreOlderOnesAfterALateCheckHasFailedOnAFullDisk) {
  become_leader();
  commit_and_take_snapshot();
  keep_behind_a_snapshot(100);
  commit_and_take_snapshot();
  snapshots->make_newest_unreadable();
  snapshots->checks_late = true;
  fsm->write_fails = true;
  lag_far_behind("c");
  ASSERT_EQ(journal.take(), "snapshot4>c");
  runtime->loop().post([this] { sent().done(fail(Errc::peer_unreachable, "closed")); });
  settle();
  transport->peers["c"]->snapshots.clear();
  run_until_c_gets_a_snapshot();
  EXPECT_EQ(sent().request.snapshot.last.index, LogIndex{3});
}

// After an older snapshot the peer would still need compacted entries.
TEST_F(DriverSnapshots, AreTakenAgainWhenNoReadableOneReachesTheLog) {
  become_leader();
  commit_and_take_snapshot();
  commit_and_take_snapshot();
  snapshots->make_newest_unreadable();
  lag_far_behind("c");
  run_until_c_gets_a_snapshot();
  EXPECT_EQ(sent().request.snapshot.last, (LogPosition{{2}, {4}}));
  EXPECT_EQ(sent().state->try_pull().chunk.size(), 10U);
}

TEST_F(DriverSnapshots, AreTakenAgainWhenTheNewestOpensButCannotBeRead) {
  become_leader();
  commit_and_take_snapshot();
  snapshots->break_newest_after_opening();
  const std::string broken = snapshots->list()->front().id;
  lag_far_behind("c");
  ASSERT_TRUE(sent().state->try_pull().end.value().error);
  runtime->loop().post([this] { sent().done(Reply{InstallSnapshotReply{.term = {2}}}); });
  settle();
  EXPECT_NE(snapshots->list()->front().id, broken);
}

// hashicorp/raft would keep its conflicting entry 3, and refuse the entries after it.
TEST_F(DriverSnapshots, AreTakenAnewForAGoFollowerWhoseLogReachesTheNewest) {
  become_leader();
  commit_and_take_snapshot();
  EXPECT_EQ(inbox->push(Proposal{.kind = EntryKind::barrier, .waiter = Promise<LogIndex>{runtime}}),
            Inbox::Pushed::wake_loop);  // an ordinary snapshot would end before it
  runtime->loop().post([this] { driver->take_calls(); });
  settle();
  accept_append("b");
  for (int rejections = 0; transport->peers["c"]->snapshots.empty(); ++rejections) {
    ASSERT_LT(rejections, 400);
    if (!transport->peers["c"]->append.empty()) {
      answer("c", Channel::append,
             AppendEntriesReply{.term = {2}, .last_log = {3}, .no_retry_backoff = true});
    }
    settle();
  }
  EXPECT_EQ(sent().request.snapshot.last, (LogPosition{{2}, {4}}));
}

// So neither a large snapshot nor a slow peer takes much memory.
TEST_F(DriverSnapshots, AreReadNoFurtherAheadThanThePipeHasRoom) {
  fsm->state_bytes = 20 * BytePipe::kChunkBytes;
  need_to_send();
  run_for(100ms);
  std::size_t chunks = 0;
  while (sent().state->try_pull().chunk.data() != nullptr)
    ++chunks;  // the lane does not run here, so it reads no more
  EXPECT_EQ(chunks, BytePipe::kChunksMax);
  std::size_t bytes = chunks * BytePipe::kChunkBytes;
  for (bool ended = false; !ended;) {
    settle();
    const BytePipe::Pulled pulled = sent().state->try_pull();
    bytes += pulled.chunk.size();
    ended = pulled.end.has_value();
  }
  EXPECT_EQ(bytes, fsm->state_bytes);
}

TEST_F(DriverSnapshots, AreSentOnWhileAnotherOneIsCheckedOrWritten) {
  fsm->state_bytes = 20 * BytePipe::kChunkBytes;
  need_to_send();
  runtime->block_lane_until(Lane::snapshot, scheduler.now() + 1min);
  std::size_t bytes = 0;
  for (int chunk = 0; chunk < 30; ++chunk) {
    settle();
    bytes += sent().state->try_pull().chunk.size();
  }
  EXPECT_EQ(bytes, fsm->state_bytes);
  runtime->block_lane_until(Lane::snapshot, scheduler.now());
}

TEST_F(DriverSnapshots, AreCancelledByALeaderThatIsDeposed) {
  fsm->state_bytes = 20 * BytePipe::kChunkBytes;
  need_to_send();
  propose();
  settle();
  answer("b", Channel::append, AppendEntriesReply{.term = {9}});
  settle();
  std::optional<BytePipe::End> end;
  while (!end) {
    end = sent().state->try_pull().end;
    settle();
  }
  EXPECT_TRUE(end->error.has_value()) << "an incomplete state must end with an error";
}

// A transport may keep the pipe when the lanes are gone. The next chunk would be read on one.
TEST_F(DriverSnapshots, AreEndedWhenTheServerStopsEvenIfThePipeIsFull) {
  fsm->state_bytes = 20 * BytePipe::kChunkBytes;
  need_to_send();
  run_for(100ms);
  const std::shared_ptr<BytePipe> pipe = sent().state;
  transport->peers["c"]->snapshots.clear();  // or the peer would stop the pipe
  Fn<void()> close = [this] { driver->close(); };
  runtime->run_on_loop(close);
  run_for(100ms);
  for (std::size_t chunk = 0; chunk < BytePipe::kChunksMax; ++chunk)
    EXPECT_FALSE(pipe->try_pull().end);
  EXPECT_TRUE(pipe->try_pull().end);
}

}  // namespace
}  // namespace proa::driver
