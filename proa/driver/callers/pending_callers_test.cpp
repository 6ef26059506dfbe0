#include "proa/driver/tests/parts_fixture_test.hpp"

namespace proa::driver {
namespace {

using PendingCaller = PartsOfADriver;

TEST_F(PendingCaller, GetsTheResponseToItsEntryAtTheEndOfTheTurn) {
  Promise<Applied> promise{runtime};
  std::optional<Applied> applied;
  promise.future().then([&](Result<Applied> result) { applied = *std::move(result); });
  callers.entries().add({7}, {2}, std::move(promise));
  callers.on_applied({.first = {6}, .last = {7}}, {std::any{6}, std::any{7}});
  EXPECT_FALSE(applied.has_value());
  turn.end();
  ASSERT_TRUE(applied.has_value());
  EXPECT_EQ(applied->index, LogIndex{7});
  EXPECT_EQ(applied->term, Term{2});
  EXPECT_EQ(std::any_cast<int>(applied->response), 7);
}

// Thesis §6.4: the core confirms the index, then the state machine must reach it.
TEST_F(PendingCaller, OfAReadIndexWaitsForTheCoreAndThenForTheStateMachine) {
  callers.take(ReadIndexCall{caller<LogIndex>("read")});
  callers.request_reads();
  const core::ProposalId id = turn.take<core::ReadRequested>().id;
  callers.complete({.first = id, .index = {5}});
  callers.applied_up_to({4});
  turn.end();
  EXPECT_EQ(answered(), "");
  callers.applied_up_to({5});
  turn.end();
  EXPECT_EQ(answered(), "read:ok");
}

struct PendingReads : PartsOfADriver {
  void read(ReadLevel level, std::string name) {
    const auto nothing = [] {};
    callers.take(ReadCall{.level = level,
                          .query = std::make_shared<QueryOf<decltype(nothing)>>(
                              nothing, caller<void>(std::move(name)))});
  }
  std::string complete(core::ProposalId id) {
    callers.complete({.first = id});
    EXPECT_TRUE(queries.start_next({}, {}).empty());
    settle();
    return answered();
  }
};

TEST_F(PendingReads, ShareOneRequestWithThoseOfTheirKind) {
  read(ReadLevel::linearizable, "a");
  read(ReadLevel::leader, "b");
  callers.take(VerifyCall{caller<void>("c")});
  callers.take(ReadIndexCall{caller<LogIndex>("d")});
  read(ReadLevel::linearizable, "e");
  callers.request_reads();
  EXPECT_EQ(callers.open_calls(), 5U);

  const auto linearizable = turn.take<core::ReadRequested>();
  const auto unconfirmed = turn.take<core::ReadRequested>();
  const auto verifying = turn.take<core::ReadRequested>();
  EXPECT_TRUE(turn.inputs.empty());
  EXPECT_FALSE(linearizable.unconfirmed || linearizable.verify_only);
  EXPECT_TRUE(unconfirmed.unconfirmed);
  EXPECT_TRUE(verifying.verify_only);
  EXPECT_EQ(complete(unconfirmed.id), "b:ok");
  EXPECT_EQ(complete(verifying.id), "c:ok");
  EXPECT_EQ(complete(linearizable.id), "d:ok a:ok e:ok");
  EXPECT_EQ(callers.open_calls(), 0U);
}

// A write may have been acknowledged between the two.
TEST_F(PendingReads, NeverShareARequestThatIsOlderThanThey) {
  read(ReadLevel::linearizable, "first");
  callers.request_reads();
  read(ReadLevel::linearizable, "second");
  callers.request_reads();
  EXPECT_EQ(complete(turn.take<core::ReadRequested>().id), "first:ok");
  EXPECT_EQ(complete(turn.take<core::ReadRequested>().id), "second:ok");
}

TEST_F(PendingReads, CountOneByOneForTheLimitAndAllFailAtAStop) {
  for (std::size_t count = 0; count <= kOpenCallsMax; ++count)
    read(ReadLevel::linearizable, "read");
  callers.request_reads();
  turn.end();
  EXPECT_EQ(answered(), "read:busy");
  callers.fail_calls();
  turn.end();
  EXPECT_EQ(answers, std::vector<std::string>(kOpenCallsMax, "read:shutdown"));
  EXPECT_EQ(callers.open_calls(), 0U);
}

TEST_F(PendingCaller, GetsTheErrorOfTheCore) {
  callers.take(VerifyCall{caller<void>("verify")});
  callers.request_reads();
  callers.take(TransferCall{.promise = caller<void>("transfer")});
  const core::ProposalId verify = turn.take<core::ReadRequested>().id;
  const core::ProposalId transfer = turn.take<core::TransferRequested>().id;
  ASSERT_NE(verify, transfer);
  callers.complete({.first = transfer, .error = Error{.code = Errc::deadline}});
  callers.complete({.first = verify, .error = Error{.code = Errc::not_leader}});
  turn.end();
  EXPECT_EQ(answered(), "transfer:deadline? verify:not_leader?");
}

TEST_F(PendingCaller, OfAChangeWaitsForItsEntryOnceThatIsAppended) {
  callers.take(ChangeCall{.promise = caller<LogIndex>("change")});
  const core::ProposalId id = turn.take<core::ChangeRequested>().id;
  callers.entries().add({9}, {1}, callers.take_entry_waiter(id));
  EXPECT_EQ(callers.open_calls(), 0U);
  callers.on_applied({.first = {9}, .last = {9}}, {std::any{}});
  turn.end();
  EXPECT_EQ(answered(), "change:ok");
}

TEST_F(PendingCaller, OfALeaderIsCompletedOnceOneIsKnown) {
  callers.take(WaitLeaderCall{caller<Server>("leader")});
  core::View view;
  callers.on_turn_end(view);
  EXPECT_EQ(answered(), "");
  view.leader = Sender{.id = {"b"}, .address = {"b"}};
  callers.on_turn_end(view);
  EXPECT_EQ(answered(), "leader:ok");
}

TEST_F(PendingCaller, IsRefusedWhenTooManyChangesAreInTheLog) {
  constexpr std::size_t kProposalsMax = 3;  // of this fixture
  for (std::size_t index = 1; index <= kChangesInLogMax + 2 * kProposalsMax; ++index)
    add_entry(index, "entry");
  callers.take(ChangeCall{.promise = caller<LogIndex>("change")});
  turn.end();
  EXPECT_EQ(answered(), "change:busy");
  EXPECT_TRUE(turn.inputs.empty());
}

// Whether a change or a transfer happened is unknown; a wait and a read changed nothing.
TEST_F(PendingCaller, LearnsAtAStopWhetherItsCallMayHaveHappened) {
  add_entry(3, "command");
  callers.take(TransferCall{.promise = caller<void>("transfer")});
  callers.take(WaitAppliedCall{.index = {8}, .promise = caller<LogIndex>("wait")});
  callers.await_applied({9}, caller<LogIndex>("change"), Outcome::unknown);  // the leader made it
  callers.take(WaitLeaderCall{caller<Server>("leader")});
  callers.fail_calls();
  turn.end();
  EXPECT_EQ(answered(), "transfer:shutdown? wait:shutdown change:shutdown? leader:shutdown");
}

}  // namespace
}  // namespace proa::driver
