// Commands that begin with `?` are marked. Unless a test says otherwise, a draft replaces `?` by
// `!`.
#include <sstream>

#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

struct DriverDrafts : DriverOfAServer {
  DriverDrafts() {
    fsm->on_draft = [this](std::span<const Committed> round, Drafts& drafts) {
      drafted_at = round.front().appended_at;
      for (std::size_t at = 0; at < round.size(); ++at) {
        const std::string command{text_of(round[at].command)};
        if (command == "?large") {
          drafts.replace(at, SharedBytes::take(std::string(Config{}.command_bytes_max + 1, '!')));
        } else if (command.starts_with('?')) {
          drafts.replace(at, SharedBytes::copy_of("!" + command.substr(1)));
        }
        if (command == "?last") drafts.end_before(at + 1);
      }
    };
    become_leader();
  }

  Future<Applied> push(const std::string& command, std::uint64_t client = 0) {
    Promise<Applied> promise{runtime};
    Future<Applied> future = promise.future();
    push({.data = SharedBytes::copy_of(command), .waiter = std::move(promise), .client = client});
    return future;
  }
  void push(Proposal proposal) {
    if (inbox->push(std::move(proposal)) == Inbox::Pushed::wake_loop)
      runtime->loop().post([this] { driver->take_calls(); });
  }
  void note(Future<Applied> future) {
    std::move(future).then([this](const Result<Applied>& result) {
      if (result) return answers.push_back("ok" + to_string(result->index));
      answers.push_back(std::string{to_string(result.error().code)} +
                        (result.error().outcome == Outcome::unknown ? "?" : ""));
    });
  }
  void send(std::initializer_list<const char*> commands) {
    for (const char* command : commands)
      propose(1, command);
    settle();
  }
  void commit_all() {
    do {
      while (!transport->peers["b"]->append.empty())
        accept_append("b");
      run_for(std::chrono::milliseconds{5});
    } while (listener->view.commit_index < listener->view.last_log.index);
  }
  void block_fsm() {
    runtime->block_lane_until(Lane::fsm, scheduler.now() + std::chrono::hours{1});
  }
  void unblock_fsm() {
    runtime->block_lane_until(Lane::fsm, scheduler.now());
    settle();
  }
  void ask_for_digest() {
    Promise<LogIndex> promise{runtime};
    Future<LogIndex> future = promise.future();
    hand_over(DigestCall{.promise = std::move(promise)}, std::move(future));
    settle();
  }
  Entry entry(std::uint64_t index) {
    kept.push_back(logs->read({{index}, {index}}, 1).value());
    return kept.back().back();
  }
  /// The entries after the leader's no-op; `-` is no command.
  std::string log_text() {
    std::string text;
    for (std::uint64_t index = 3; index <= listener->view.last_log.index.value; ++index) {
      const Entry at = entry(index);
      text += text.empty() ? "" : " ";
      text += at.kind == EntryKind::command ? text_of(at.data).substr(0, 6) : "-";
    }
    return text;
  }
  /// The calls of the state machine since the last call of this.
  std::string calls() {
    std::istringstream words{journal.take()};
    std::string text;
    for (std::string word; words >> word;) {
      if (word.starts_with("draft") || word.starts_with("apply") || word == "view")
        text += (text.empty() ? "" : " ") + word;
    }
    return text;
  }

  WallTime drafted_at;
  std::vector<EntryView> kept;
};

TEST_F(DriverDrafts, ARoundIsDraftedUpToItsLastMarkedCommandAndAnsweredAfterItsCommit) {
  send({"a", "?b", "c", "?d", "e"});
  EXPECT_EQ(calls(), "draft3..6");
  EXPECT_EQ(log_text(), "a !b c !d e");
  EXPECT_EQ(answered(), "");
  commit_all();
  EXPECT_EQ(answered(), "ok3 ok4 ok5 ok6 ok7");
  EXPECT_EQ(metrics->values("proa.draft.call_seconds").size(), 1U);
}

TEST_F(DriverDrafts, ARoundWithoutAMarkedCommandIsNotDrafted) {
  send({"a", "b"});
  commit_all();
  EXPECT_EQ(calls(), "apply3..4");
}

TEST_F(DriverDrafts, ABarrierHasAnIndexAndNoPositionInTheDraft) {
  Promise<LogIndex> barrier{runtime};
  barrier.future().then([](const Result<LogIndex>& index) { EXPECT_EQ(*index, LogIndex{3}); });
  push(Proposal{.kind = EntryKind::barrier, .waiter = std::move(barrier)});
  send({"?last", "?b"});
  EXPECT_EQ(calls(), "draft4..5");
  EXPECT_EQ(log_text(), "- !last");
  commit_all();
  EXPECT_EQ(log_text(), "- !last !b");
}

TEST_F(DriverDrafts, ADraftWaitsUntilEarlierEntriesAreAppliedAndTakesUpNewCommandsThen) {
  send({"a"});
  block_fsm();
  commit_all();
  send({"?b"});
  send({"?c"});
  unblock_fsm();
  EXPECT_EQ(calls(), "apply3..3 draft4..5");
  EXPECT_EQ(log_text(), "a !b !c");
}

TEST_F(DriverDrafts, TheRoundHasTheTimeOfItsDraftAndADeferredEntryALaterOne) {
  block_fsm();
  send({"?a", "b"});
  ask_for_digest();
  run_for(std::chrono::milliseconds{20});
  EXPECT_EQ(log_text(), "");
  unblock_fsm();
  ASSERT_EQ(log_text(), "!a b -");
  EXPECT_EQ(calls(), "draft3..3");
  EXPECT_EQ(entry(3).appended_at, drafted_at);
  EXPECT_EQ(entry(4).appended_at, drafted_at);
  EXPECT_GE(unix_nanoseconds(entry(5).appended_at), unix_nanoseconds(drafted_at) + 20'000'000);
}

TEST_F(DriverDrafts, DigestsAndDraftsTakeTurns) {
  send({"?last", "?last", "?last"});
  ask_for_digest();
  commit_all();
  EXPECT_EQ(log_text(), "!last !last - !last");
}

TEST_F(DriverDrafts, ADraftWaitsForChangesThatWereAskedForBefore) {
  for (const char* id : {"x", "y"}) {  // the second change waits in the core for the first
    Promise<LogIndex> promise{runtime};
    Future<LogIndex> future = promise.future();
    hand_over(ChangeCall{.change = {.kind = core::ChangeKind::add_nonvoter,
                                    .server = {.id = {id}, .address = {id}}},
                         .promise = std::move(promise)},
              std::move(future));
  }
  send({"?a"});
  commit_all();
  EXPECT_EQ(log_text(), "- - !a");
  EXPECT_EQ(calls(), "draft5..5 apply5..5");
}

// The core appends a no-op by itself when a peer needs a snapshot that ends after the log.
TEST_F(DriverDrafts, ARoundIsDraftedAgainFromItsOwnBytesAfterAnotherEntry) {
  accept_append("c");
  block_fsm();
  send({"?a"});
  const auto& to_c = transport->peers["c"]->control;
  while (!std::holds_alternative<AppendEntriesRequest>(to_c.front().request))
    answer("c", Channel::control, fail(Errc::peer_unreachable, "too late"));
  answer("c", Channel::control,
         AppendEntriesReply{.term = {2}, .success = true, .state_needed = {3}});
  settle();
  ASSERT_EQ(log_text(), "-");
  unblock_fsm();
  commit_all();
  EXPECT_EQ(log_text(), "- !a");
  EXPECT_EQ(calls(), "draft3..3 draft4..4 apply4..4");
  EXPECT_EQ(answered(), "ok4");
}

TEST_F(DriverDrafts, CommandsAfterTheEndOfADraftComeBeforeNewOnes) {
  send({"?last", "b", "?c"});
  EXPECT_EQ(log_text(), "!last");
  send({"d"});
  commit_all();
  EXPECT_EQ(log_text(), "!last b !c d");
  EXPECT_EQ(calls(), "draft3..5 apply3..3 draft4..5 apply4..6");
}

TEST_F(DriverDrafts, AReplacementAboveTheLimitFailsItsCommandAndLaterOnesAreDraftedAgain) {
  send({"?a", "?large", "?c"});
  commit_all();
  EXPECT_EQ(answered(), "command_too_large ok3 ok4");
  EXPECT_EQ(log_text(), "!a !c");
  EXPECT_EQ(calls(), "draft3..5 apply3..3 draft4..4 apply4..4");
}

TEST_F(DriverDrafts, AfterAFirstReplacementAboveTheLimitTheNextDraftBeginsAtOnce) {
  send({"?large", "?b"});
  EXPECT_EQ(answered(), "command_too_large");
  EXPECT_EQ(log_text(), "!b");
}

TEST_F(DriverDrafts, AWithdrawnCommandEndsTheDraftedRoundBeforeIt) {
  block_fsm();
  note(push("?a", 1));
  note(push("?b", 2));
  note(push("?c", 1));
  settle();
  Promise<void> promise{runtime};
  Future<void> future = promise.future();
  hand_over(WithdrawCall{.client = 2, .promise = std::move(promise)}, std::move(future));
  settle();
  EXPECT_EQ(answered(), "deadline ok");
  unblock_fsm();
  commit_all();
  EXPECT_EQ(log_text(), "!a !c");
  EXPECT_EQ(calls(), "draft3..5 apply3..3 draft4..4 apply4..4");
}

TEST_F(DriverDrafts, ACommandWhoseTimePassesDuringItsDraftIsNotExecuted) {
  block_fsm();
  note(push("?a").within(std::chrono::milliseconds{3}));
  note(push("?b"));
  run_for(std::chrono::milliseconds{5});
  EXPECT_EQ(answered(), "deadline");
  unblock_fsm();
  EXPECT_EQ(log_text(), "!b");
  EXPECT_EQ(calls(), "draft3..4 draft3..3");
  EXPECT_EQ(metrics->sum("proa.draft.discarded_total"), 1);
}

TEST_F(DriverDrafts, ALostLeadershipRefusesHeldCommandsAndDeferredCallsAtOnce) {
  block_fsm();
  send({"a", "?b"});
  ask_for_digest();
  receive_append({{2}, {2}}, {}, {3});
  settle();
  EXPECT_EQ(answered(), "not_leader not_leader not_leader");
  unblock_fsm();
  EXPECT_EQ(log_text(), "");
}

TEST_F(DriverDrafts, ADiskThatFillsDuringTheDraftRefusesTheRound) {
  block_fsm();
  send({"a", "?b"});
  logs->disk_is_full = true;
  unblock_fsm();
  EXPECT_EQ(answered(), "busy busy");
  logs->disk_is_full = false;
  send({"?c"});
  EXPECT_EQ(log_text(), "!c");
}

TEST_F(DriverDrafts, AShutdownEndsHeldCommandsAsNotExecuted) {
  block_fsm();
  send({"?a"});
  Promise<void> stopped{runtime};
  stopped.future().then([](const Result<void>&) {});
  runtime->loop().post([&] { driver->shut_down(std::move(stopped)); });
  settle();
  EXPECT_EQ(answered(), "leadership_transfer_in_progress");
  unblock_fsm();
  EXPECT_EQ(log_text(), "");
}

// A draft may change the state and take that back, which such a snapshot would see.
TEST_F(DriverDrafts, NoDraftRunsWhileASnapshotReadsTheState) {
  send({"a"});
  commit_all();
  runtime->block_lane_until(Lane::snapshot, scheduler.now() + std::chrono::milliseconds{20});
  Promise<SnapshotMeta> promise{runtime};
  Future<SnapshotMeta> future = promise.future();
  hand_over(SnapshotCall{.promise = std::move(promise)}, std::move(future));
  settle();
  send({"?b"});
  EXPECT_EQ(calls(), "apply3..3 view");
  run_for(std::chrono::milliseconds{30});
  EXPECT_EQ(calls(), "draft4..4");
}

}  // namespace
}  // namespace proa::driver
