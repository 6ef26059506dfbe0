#include "proa/driver/tests/driver_fixture_test.hpp"
#include "proa/port/read_all.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

SharedBytes chunk_of(std::size_t bytes) { return SharedBytes::take(std::vector<std::byte>(bytes)); }

/// Snapshots that server `a` of three receives.
struct DriverInstalls : DriverOfAServer {
  using DriverOfAServer::DriverOfAServer;
  std::size_t stored() const { return snapshots->list()->size(); }

  /// `leader` sends a snapshot up to `last`. The journal gets `installed@TERM` or `refused@TERM`.
  std::shared_ptr<BytePipe> receive_snapshot(LogPosition last, std::uint64_t size, Term term = {2},
                                             const char* leader = "b") {
    settle();
    auto state = std::make_shared<BytePipe>();
    const InstallSnapshotRequest request{
        .term = term,
        .leader = {.id = {leader}, .address = {leader}},
        .snapshot = {.last = last,
                     .configuration = listener->view.latest_configuration,
                     .size = size},
        .leader_commit = leader_commit};
    runtime->loop().post([this, request, state] {
      transport->events->on_snapshot(
          InstallSnapshotRequest{request}, state, [this](Result<Reply> reply) {
            if (!reply) return transport->note("failed");
            const auto& said = std::get<InstallSnapshotReply>(*reply);
            transport->note((said.success ? "installed@" : "refused@") + to_string(said.term));
          });
    });
    settle();
    return state;
  }

  LogIndex leader_commit = {};
};

/// Keeps the last question for a read index.
struct AskedLeader final : LeaderLink {
  void follow(const std::optional<Server>&) override {}
  void apply(const ForwardedCommand&, Fn<void(Result<Applied>)>) override { ADD_FAILURE(); }
  void propose(const ForwardedCommand&, Duration, Fn<void(Result<LogPosition>)>) override {
    ADD_FAILURE();
  }
  void change(const core::ChangeRequested&, Fn<void(Result<LogIndex>)>) override { ADD_FAILURE(); }
  void read_index(Term, LogIndex, Duration, Fn<void(Result<LogIndex>)> done) override {
    asked = std::move(done);
  }

  Fn<void(Result<LogIndex>)> asked;
};

/// A forwarded read waits for index 5.
struct ReadBeforeAnInstall : DriverInstalls {
  explicit ReadBeforeAnInstall(
      const std::shared_ptr<AskedLeader>& link = std::make_shared<AskedLeader>())
      : DriverInstalls({.leader_link = link}), leader(link) {
    receive_append({{1}, {1}}, {});
    settle();
    read("read");
    tell_index({5});
  }
  void tell_index(LogIndex index) {
    ASSERT_TRUE(leader->asked);
    runtime->loop().post(
        [done = std::exchange(leader->asked, {}), index]() mutable { done(index); });
    settle();
  }
  void install_up_to_9() {
    const auto state = receive_snapshot({{2}, {9}}, 12);
    state->try_push(chunk_of(12));
    state->finish({});
    settle();
    ASSERT_EQ(listener->view.snapshot, (LogPosition{{2}, {9}}));
  }

  std::shared_ptr<AskedLeader> leader;
};

TEST_F(ReadBeforeAnInstall, AsksAgainIfTheSnapshotMayBeARestore) {
  leader_commit = {9};
  install_up_to_9();
  EXPECT_EQ(answered(), "");
  tell_index({9});
  EXPECT_EQ(answered(), "read");
}

TEST_F(ReadBeforeAnInstall, RunsIfTheLeaderHasCommittedAnEntryAfterTheSnapshot) {
  leader_commit = {10};
  install_up_to_9();
  EXPECT_EQ(answered(), "read");
}

// Paper Figure 13. The reply waits until the restart of the log is durable.
TEST_F(DriverInstalls, AreStoredThenRestoredThenTheLogIsRestarted) {
  const auto state = receive_snapshot({{2}, {9}}, 12);
  EXPECT_EQ(journal.take(), "save");
  state->try_push(chunk_of(5));
  settle();
  state->try_push(chunk_of(7));
  state->finish({});
  settle();
  EXPECT_EQ(journal.take(), "view restore12 restart9 save installed@2 flush");
  EXPECT_EQ(stored(), 1U);
  EXPECT_EQ(listener->view.snapshot, (LogPosition{{2}, {9}}));
  EXPECT_EQ(listener->view.commit_index, LogIndex{9});
  receive_append({.term = {2}, .index = {9}}, entries_at(10, {2}));
  settle();
  EXPECT_EQ(journal.take(), "write10..10 accepted flush");
}

// A write ends after every fourth chunk, as one of a FileSnapshotStore does.
TEST_F(DriverInstalls, WriteTheChunksThatWaitTogetherAndInOrder) {
  const auto state = receive_snapshot({{2}, {9}}, 11);
  const auto push = [&](std::string_view letters) {
    for (const char letter : letters)
      ASSERT_TRUE(state->try_push(SharedBytes::take(std::string(1, letter))));
  };
  push("abc");
  settle();
  push("defghijk");
  state->finish({});
  settle();
  EXPECT_EQ(snapshots->pieces_of_writes, (std::vector<std::size_t>{3, 1, 4, 3}));
  ASSERT_EQ(stored(), 1U);
  const OpenSnapshot newest = snapshots->open(snapshots->list()->front().id).value();
  EXPECT_EQ(text_of(read_all(*newest.state, 11).value()), "abcdefghijk");
}

TEST_F(DriverInstalls, ThatEndTooEarlyAreRefusedAndLeaveNothingBehind) {
  const auto state = receive_snapshot({{2}, {9}}, 12);
  journal.take();
  state->try_push(chunk_of(11));
  state->finish({});
  settle();
  EXPECT_EQ(journal.take(), "refused@2 flush");
  EXPECT_EQ(stored(), 0U);
  EXPECT_EQ(listener->view.commit_index, LogIndex{});
}

TEST_F(DriverInstalls, WhoseConnectionBreaksAreRefusedAndLeaveNothingBehind) {
  const auto state = receive_snapshot({{2}, {9}}, 12);
  journal.take();
  state->try_push(chunk_of(12));
  state->finish(Error{.code = Errc::peer_unreachable, .detail = "the connection ended"});
  settle();
  EXPECT_EQ(journal.take(), "refused@2 flush");
  EXPECT_EQ(stored(), 0U);
}

TEST_F(DriverInstalls, ThatTheDiskDoesNotTakeAreAnsweredAfterAPause) {
  const auto state = receive_snapshot({{2}, {9}}, 12);
  journal.take();
  state->finish(Error{.code = Errc::io_error, .detail = "no space"});
  run_for(SnapshotPause::kPause - 10ms);
  const std::string before = journal.take();
  EXPECT_EQ(before.find("failed"), std::string::npos);
  EXPECT_EQ(before.find("refused"), std::string::npos);
  run_for(20ms);
  EXPECT_NE(journal.take().find("failed"), std::string::npos);
}

TEST_F(DriverInstalls, OfALeaderThatIsDeposedMeanwhileAreCancelled) {
  const auto state = receive_snapshot({{2}, {9}}, 12);
  journal.take();
  state->try_push(chunk_of(5));
  settle();
  const RequestVoteRequest vote{.term = {3},
                                .candidate = {.id = {"c"}, .address = {"c"}},
                                .last_log = {{2}, {9}},
                                .leadership_transfer = true};
  runtime->loop().post([this, vote] {
    transport->events->on_request(Request{vote},
                                  [this](const Result<Reply>&) { transport->note("voted"); });
  });
  settle();
  const std::string all = journal.take();
  EXPECT_NE(all.find("refused@3"), std::string::npos) << all;
  EXPECT_TRUE(state->stopped().has_value());
  EXPECT_EQ(stored(), 0U);
}

// A leader sends a second snapshot only after the first has failed for it.
TEST_F(DriverInstalls, AreCancelledWhenTheSameLeaderSendsAnotherOne) {
  const auto first = receive_snapshot({{2}, {9}}, 12);
  const auto second = receive_snapshot({{2}, {9}}, 12);
  EXPECT_TRUE(first->stopped().has_value());
  EXPECT_EQ(journal.take(), "save refused@2 flush refused@2 flush");
  const auto third = receive_snapshot({{2}, {9}}, 12);
  third->try_push(chunk_of(12));
  third->finish({});
  settle();
  EXPECT_EQ(journal.take(), "view restore12 restart9 save installed@2 flush");
}

TEST_F(DriverInstalls, AreNotCancelledByARequestOfAnOlderTerm) {
  const auto first = receive_snapshot({{2}, {9}}, 12);
  receive_snapshot({{1}, {9}}, 12, Term{1});
  EXPECT_EQ(journal.take(), "save refused@2 flush");
  EXPECT_FALSE(first->stopped().has_value());
}

TEST_F(DriverInstalls, AreNotCancelledByAServerThatDoesNotLead) {
  const auto first = receive_snapshot({{2}, {9}}, 12);
  receive_snapshot({{2}, {9}}, 12, Term{2}, "c");
  EXPECT_EQ(journal.take(), "save refused@2 flush");
  EXPECT_FALSE(first->stopped().has_value());
}

TEST_F(DriverInstalls, AreNotCancelledByAnInvalidRequestWhileNoLeaderIsKnown) {
  const auto first = receive_snapshot({{2}, {9}}, 12);
  run_until([this] { return !listener->view.leader.has_value(); });
  ASSERT_EQ(listener->view.term, Term{2});
  journal.take();
  receive_snapshot({{2}, {}}, 12);
  EXPECT_EQ(journal.take(), "refused@2 flush");
  EXPECT_FALSE(first->stopped().has_value());
}

TEST_F(DriverInstalls, AreCancelledWhenNoDataArrives) {
  const auto state = receive_snapshot({{2}, {9}}, 12);
  state->try_push(chunk_of(5));
  run_for(SnapshotReceiver::kSilenceMax + 1s);
  EXPECT_FALSE(state->stopped().has_value()) << "some data arrived";
  run_for(SnapshotReceiver::kSilenceMax);
  EXPECT_TRUE(state->stopped().has_value());
  const std::string all = journal.take();
  EXPECT_NE(all.find("refused@"), std::string::npos) << all;
  EXPECT_EQ(stored(), 0U);
}

// This server may write a large snapshot of its own.
TEST_F(DriverInstalls, WaitForABusySnapshotLane) {
  runtime->block_lane_until(Lane::snapshot, scheduler.now() + 3 * SnapshotReceiver::kSilenceMax);
  const auto state = receive_snapshot({{2}, {9}}, 12);
  state->try_push(chunk_of(12));
  state->finish({});
  run_for(4 * SnapshotReceiver::kSilenceMax);
  EXPECT_EQ(stored(), 1U);
}

TEST_F(DriverInstalls, AreCancelledWhenTheServerStops) {
  const auto state = receive_snapshot({{2}, {9}}, 12);
  state->try_push(chunk_of(5));
  settle();
  journal.take();
  Fn<void()> close = [this] { driver->close(); };
  runtime->run_on_loop(close);
  driver = nullptr;
  settle();
  EXPECT_EQ(journal.take(), "left failed save");  // it saves where the log ends
  EXPECT_TRUE(state->stopped().has_value());
  EXPECT_EQ(stored(), 0U);
}

// The answer waits, because the leader sends a snapshot again as soon as it has it.
TEST_F(DriverInstalls, ThatTheStateMachineRefusesLeaveTheServerAsItWas) {
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2}), {2}, /*commit=*/{2});
  settle();
  const LogPosition before = listener->view.last_log;
  fsm->refuses_bytes = 12;
  const auto refused = receive_snapshot({{2}, {9}}, 12);
  journal.take();
  refused->try_push(chunk_of(12));
  refused->finish({});
  settle();
  EXPECT_EQ(journal.take(), "view restore12 restore10");
  EXPECT_EQ(stored(), 0U);
  EXPECT_EQ(listener->view.last_log, before);
  EXPECT_FALSE(listener->failure.has_value());
  receive_append({.term = {2}, .index = {2}}, entries_at(3, {2}));
  settle();
  EXPECT_EQ(journal.take(), "write3..3 accepted flush");
  run_for(SnapshotPause::kPause - 10ms);
  EXPECT_EQ(journal.take().find("failed"), std::string::npos);
  run_for(10ms);
  EXPECT_NE(journal.take().find("failed"), std::string::npos);

  fsm->refuses_bytes = SIZE_MAX;
  const auto next = receive_snapshot({{2}, {9}}, 12, listener->view.term);
  next->try_push(chunk_of(12));
  next->finish({});
  settle();
  EXPECT_EQ(listener->view.snapshot, (LogPosition{{2}, {9}}));
}

// As in a store that keeps one snapshot: the second takes the place of the one that the log begins
// behind.
TEST_F(DriverInstalls, ThatAreRefusedStopTheServerIfTheyReplacedItsOnlySnapshot) {
  fsm->refuses_bytes = 12;
  for (const std::uint64_t size : {11U, 12U}) {
    if (stored() > 0) {
      ASSERT_TRUE(snapshots->remove(snapshots->list()->front().id));
    }
    const auto state = receive_snapshot({{2}, {size}}, size);
    state->try_push(chunk_of(size));
    state->finish({});
    settle();
    EXPECT_EQ(listener->failure.has_value(), size == 12);
  }
  EXPECT_EQ(stored(), 1U);
}

// The state machine may then hold half a state.
TEST_F(DriverInstalls, ThatCannotBeRestoredStopTheServerIfTheStateBeforeIsLostToo) {
  fsm->restore_fails = true;
  const auto state = receive_snapshot({{2}, {9}}, 3);
  state->try_push(chunk_of(3));
  state->finish({});
  settle();
  ASSERT_TRUE(listener->failure.has_value());
  EXPECT_NE(listener->failure->detail.find("this is no state"), std::string::npos);
}

}  // namespace
}  // namespace proa::driver
