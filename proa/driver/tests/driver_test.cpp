#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

struct DriverWithLanes : DriverOfAServer {
  DriverWithLanes() : DriverOfAServer({.inline_percent = 0}) {}
};
struct DriverOfANewServer : DriverOfAServer {
  DriverOfANewServer() : DriverOfAServer({.log_is_new = true}) {}
};

TEST_F(DriverOfAServer, SavesItsVoteBeforeItAsksForOthers) {
  run_until([this] { return transport->peers.contains("b"); });
  settle();
  EXPECT_EQ(journal.take(), "prevote>b prevote>c flush");
  answer("b", Channel::control, RequestPreVoteReply{.term = {2}, .granted = true});
  settle();
  EXPECT_EQ(journal.take(), "save vote>b vote>c flush");
}

TEST_F(DriverOfAServer, SendsEntriesBeforeItsOwnWriteAndAppliesAfterACommit) {
  become_leader();
  propose();
  settle();
  EXPECT_EQ(journal.take(), "append3..3>b flush write3..3");
  EXPECT_EQ(answered(), "");
  accept_append("b");
  settle();
  EXPECT_EQ(journal.take(), "apply3..3");
  EXPECT_EQ(answered(), "ok3");
}

TEST_F(DriverOfAServer, SendsOneRoundInSeveralRequestsIfItIsLarge) {
  become_leader();
  propose(10);
  settle();
  EXPECT_EQ(journal.take(), "append3..6>b append7..10>b append11..12>b flush write3..12");
}

TEST_F(DriverOfAServer, KeepsProposalsUntilTheRoundBeforeIsCommitted) {
  become_leader();
  propose();
  settle();
  propose(3);
  settle();
  EXPECT_EQ(journal.take(), "append3..3>b flush write3..3");
  accept_append("b");
  settle();
  EXPECT_EQ(journal.take(), "append4..6>b flush apply3..3 write4..6");
}

TEST_F(DriverOfAServer, RefusesProposalsWhenItDoesNotLead) {
  propose(2);
  settle();
  EXPECT_EQ(answered(), "not_leader not_leader");
}

TEST_F(DriverOfAServer, RefusesProposalsWhileTheDiskIsFull) {
  become_leader();
  logs->disk_is_full = logger->is_enabled = true;
  logger->lines.clear();
  for (int round = 0; round < 2; ++round) {
    propose(2);
    settle();
    EXPECT_EQ(answered(), "busy busy");
  }
  ASSERT_EQ(logger->lines.size(), 1U);
  EXPECT_TRUE(logger->lines[0].contains("the disk is full"));
  logs->disk_is_full = false;
  propose();
  settle();
  accept_append("b");
  settle();
  EXPECT_EQ(answered(), "ok3");
}

TEST_F(DriverOfAServer, AcknowledgesOnlyWhatItHasWritten) {
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2, 2}));
  settle();
  EXPECT_EQ(journal.take(), "save write2..3 save accepted flush");
}

TEST_F(DriverOfAServer, EncodesTheEntriesOfAnotherProtocol) {
  const EntryView sent = entries_at(2, {2, 2});
  receive_append({.term = {1}, .index = {1}}, fields_of(sent));
  settle();
  const EntryView stored = logs->read({{2}, {3}}, SIZE_MAX).value();
  EXPECT_EQ(stored, sent);
  EXPECT_EQ(stored.encoded_bytes(), sent.encoded_bytes());
}

// The note lets the next start detect a lost log. It comes after the write, because after a crash
// between the two the empty log must not look lost.
TEST_F(DriverOfANewServer, NotesThatItHasALogOnceSomethingIsInIt) {
  receive_append({}, entries_at(1, {2}));
  settle();
  EXPECT_EQ(journal.take(), "save write1..1 save accepted flush");
  receive_append({.term = {2}, .index = {1}}, entries_at(2, {2}));
  settle();
  EXPECT_EQ(journal.take(), "write2..2 accepted flush");
}

// A saved term alone does not count as a log.
TEST_F(DriverOfANewServer, NotesNoLogWhileTheLogIsEmpty) {
  receive_append({}, {});
  settle();
  EXPECT_EQ(journal.take(), "save accepted flush");
  receive_append({}, entries_at(1, {2}));
  settle();
  EXPECT_EQ(journal.take(), "write1..1 save accepted flush");
}

// Appends that come during a write share the next one.
TEST_F(DriverWithLanes, JoinsTheAppendsThatCameDuringAWrite) {
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2}));
  run_until([this] { return !journal.words.empty(); });  // the first write has begun
  receive_append({.term = {2}, .index = {2}}, entries_at(3, {2}));
  settle();
  receive_append({.term = {2}, .index = {3}}, entries_at(4, {2}));
  receive_append({.term = {2}, .index = {4}}, entries_at(5, {2}));
  settle();
  EXPECT_EQ(listener->view.durable_index, LogIndex{5});
  const std::string all = journal.take();
  EXPECT_NE(all.find("write2..2"), std::string::npos) << all;
  EXPECT_EQ(all.find("write5..5"), std::string::npos) << all;
}

TEST_F(DriverWithLanes, LogsASlowWrite) {
  logger->is_enabled = true;
  runtime->set_disk_cost([] { return std::chrono::milliseconds{300}; });
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2}));
  run_for(std::chrono::seconds{1});
  ASSERT_EQ(logger->lines.size(), 1U);
  EXPECT_NE(logger->lines[0].find("the log needed 30"), std::string::npos) << logger->lines[0];
}

// A write with a new term is never joined to an earlier write.
TEST_F(DriverWithLanes, JoinsWaitingAppendsUpToTheNextTerm) {
  runtime->set_task_max(Lane::log, std::chrono::milliseconds{30});
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2}));
  settle();
  for (const std::uint64_t index : {3U, 4U}) {
    receive_append({.term = {2}, .index = {index - 1}}, entries_at(index, {2}));
    settle();
  }
  const RequestVoteRequest vote{.term = {3},
                                .candidate = {.id = {"c"}, .address = {"c"}},
                                .last_log = {{2}, {9}},
                                .leadership_transfer = true};
  runtime->loop().post([this, vote] {
    transport->events->on_request(Request{vote},
                                  [this](const Result<Reply>&) { transport->note("voted"); });
  });
  run_for(std::chrono::milliseconds{120});
  const std::string all = journal.take();
  const std::size_t joined = all.find("write3..4");
  ASSERT_NE(joined, std::string::npos) << all;
  EXPECT_LT(all.find("save", joined), all.find("voted")) << all;
}

// Otherwise the loop would wait while the log creates a file.
TEST_F(DriverOfAServer, PreparesTheLogWhenItIsNotReadyForTheNextWrite) {
  become_leader();
  const std::size_t prepared = logs->prepared;
  propose();
  settle();
  EXPECT_EQ(logs->prepared, prepared);
  accept_append("b");
  logs->is_ready = false;
  propose();
  settle();
  EXPECT_EQ(logs->prepared, prepared + 1);
}

// After the shutdown the program may open the directory of the log again.
TEST_F(DriverOfAServer, PreparesTheLogNoMoreOnceItIsShutDown) {
  logs->is_ready = false;
  logs->to_prepare = 1000;
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2}));
  run_until([this] { return logs->to_prepare < 1000; });
  runtime->loop().post([this] { driver->shut_down(Promise<void>{runtime}); });
  run_until([this] { return listener->has_ended; });
  const std::size_t prepared = logs->prepared;
  settle();
  EXPECT_EQ(logs->prepared, prepared);
}

// The removed entries may be part of a write that has just ended.
TEST_F(DriverWithLanes, TruncatesEntriesThatANewLeaderDoesNotHaveAfterTheWritesBefore) {
  runtime->set_task_max(Lane::log, std::chrono::milliseconds{30});
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2}));
  settle();
  receive_append({.term = {2}, .index = {2}}, entries_at(3, {2}));
  settle();
  receive_append({}, {}, {3});  // its term alone
  settle();
  receive_append({.term = {2}, .index = {2}}, entries_at(3, {3}), {3});
  run_for(std::chrono::milliseconds{200});
  EXPECT_EQ(listener->view.durable_index, LogIndex{3});
  EXPECT_EQ(logs->read({.first = {3}, .last = {3}}, 1 << 20)->back().term, Term{3});
}

TEST_F(DriverOfAServer, AsksAnotherToTakeOverBeforeItLeaves) {
  become_leader();
  Promise<void> promise{runtime};
  promise.future().then([](const Result<void>&) {});
  runtime->loop().post(
      [this, promise = std::move(promise)]() mutable { driver->shut_down(std::move(promise)); });
  settle();
  EXPECT_EQ(journal.take(), "timeout-now>b flush");
}

// The callers of the last round often send again at once.
TEST_F(DriverOfAServer, WaitsAShortTimeForAsManyProposalsAsTheLastRoundHad) {
  become_leader();
  propose(3);
  run_for(std::chrono::milliseconds{8});
  accept_append("b");
  run_until([this] { return listener->view.commit_index == LogIndex{5}; });
  journal.take();
  propose();
  run_for(std::chrono::microseconds{50});
  EXPECT_EQ(journal.take(), "");
  run_for(ProposalBatcher::kPauseMax + testing::SimRuntimeOptions{}.timer_late_max);
  EXPECT_EQ(journal.take(), "append6..6>b flush write6..6");
}

TEST_F(DriverOfAServer, TakesNoTurnAtTheEndOfAPauseThatProposalsHaveEnded) {
  become_leader();
  propose(3);
  run_for(std::chrono::milliseconds{8});
  accept_append("b");
  run_until([this] { return listener->view.commit_index == LogIndex{5}; });
  propose(3);
  run_for(std::chrono::microseconds{50});
  ASSERT_EQ(listener->view.durable_index, LogIndex{8});
  const std::size_t turns = listener->turns;
  run_for(ProposalBatcher::kPauseMax);
  EXPECT_EQ(listener->turns, turns);
}

TEST_F(DriverOfAServer, StopsWhenAWriteFails) {
  become_leader();
  logs->fails = true;
  propose(2);
  settle();
  ASSERT_TRUE(listener->failure.has_value());
  EXPECT_EQ(listener->failure->detail, "the disk is broken");
  EXPECT_EQ(answered(), "shutdown? shutdown?");
  EXPECT_EQ(journal.take(), "append3..4>b flush left");
  EXPECT_EQ(transport->events, nullptr);
  EXPECT_TRUE(listener->has_ended);
}

TEST_F(DriverOfAServer, ReportsTheOutcomeOfEachOpenProposalWhenItIsShutDown) {
  become_leader();
  propose();
  settle();
  propose(2);  // these wait for the first round
  settle();
  Promise<void> promise{runtime};
  bool is_down = false;
  promise.future().then([&](Result<void> done) { is_down = done.has_value(); });
  runtime->loop().post(
      [this, promise = std::move(promise)]() mutable { driver->shut_down(std::move(promise)); });
  run_for(std::chrono::seconds{
      1});  // no follower answers, so it cannot hand over and loses its leadership
  EXPECT_EQ(answered(), "leadership_lost? not_leader not_leader");
  EXPECT_TRUE(is_down);
  EXPECT_TRUE(listener->has_ended);
  EXPECT_FALSE(listener->failure.has_value());
}

TEST_F(DriverOfAServer, ReportsTheOutcomeOfEachOpenProposalWhenItIsClosed) {
  become_leader();
  propose();
  settle();
  propose();  // waits for the first round
  settle();
  Fn<void()> close = [this] { driver->close(); };
  runtime->run_on_loop(close);
  driver = nullptr;
  settle();
  EXPECT_EQ(answered(), "shutdown? shutdown");
}

TEST_F(DriverOfAServer, KeepsCommandsAndBarriersOfOneRoundApart) {
  become_leader();
  propose();
  inbox->push(Proposal{.kind = EntryKind::barrier});
  propose();
  settle();
  const EntryView entries =
      std::get<AppendEntriesRequest>(transport->peers["b"]->append.back().request).entries;
  ASSERT_EQ(entries.last_index(), LogIndex{5});
  for (const std::uint64_t index : {3U, 4U, 5U}) {
    const EntryKind kind = index == 4 ? EntryKind::barrier : EntryKind::command;
    EXPECT_EQ(entries.sub({.first = {index}, .last = {index}}).back().kind, kind);
  }
}

TEST_F(DriverOfAServer, ReportsTheOutcomeOfEachOpenProposalWhenItLosesItsLeadership) {
  become_leader();
  propose();
  settle();
  propose();  // waits for the first round
  answer("b", Channel::append, AppendEntriesReply{.term = {9}});
  settle();
  EXPECT_EQ(answered(), "leadership_lost? not_leader");
}

// Its address may lead to another server, until a host name is corrected.
TEST_F(DriverOfAServer, DropsAConnectionWhoseServerRefusesItsRequestsAndNoOther) {
  logger->is_enabled = true;
  become_leader();
  propose();
  settle();
  answer("b", Channel::append, fail(Errc::peer_unreachable, "broken"));
  accept_append("c");
  settle();
  EXPECT_EQ(transport->peers["b"]->drops, 0U);
  EXPECT_EQ(transport->peers["c"]->drops, 0U);
  answer("c", Channel::append, fail(Errc::protocol_error, "this is x"));
  settle();
  EXPECT_EQ(transport->peers["c"]->drops, 1U);
}

TEST_F(DriverOfAServer, AnswersEveryRequestOfAnotherServerWhenItStops) {
  logs->fails = true;
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2}));
  settle();
  EXPECT_TRUE(listener->failure.has_value());
  EXPECT_EQ(journal.take(), "save left refused");
}

}  // namespace
}  // namespace proa::driver
