#include "proa/driver/callers/inbox.hpp"

#include <gtest/gtest.h>

namespace proa::driver {
namespace {

using Pushed = Inbox::Pushed;

Proposal of_bytes(std::size_t count) {
  return {.data = SharedBytes::take(std::string(count, 'x'))};
}

Call verify() {
  Promise<void> promise{nullptr};
  promise.future().then([](Result<void>) {});
  return VerifyCall{std::move(promise)};
}

void finish(Call call) { std::get<VerifyCall>(call).promise.complete({}); }

std::size_t take(Inbox& inbox, std::size_t enough = 1) {
  std::vector<Proposal> taken;
  inbox.take_proposals(enough, taken);
  return taken.size();
}

TEST(InboxOfANode, WakesTheLoopOnceUntilItTakesTheCalls) {
  Inbox inbox{{}};
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::wake_loop);
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::taken);
  inbox.take_calls();
  EXPECT_EQ(take(inbox), 2U);
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::wake_loop);
}

TEST(InboxOfANode, DoesNotWakeTheLoopForProposalsWhileARoundIsUncommitted) {
  Inbox inbox{{}};
  EXPECT_EQ(take(inbox, SIZE_MAX), 0U);
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::taken);
  EXPECT_EQ(take(inbox, SIZE_MAX), 0U);
  EXPECT_EQ(take(inbox), 1U);
}

TEST(InboxOfANode, WakesTheLoopWhenEnoughProposalsWait) {
  Inbox inbox{{}};
  EXPECT_EQ(take(inbox, 3), 0U);
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::taken);
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::taken);
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::wake_loop);
  EXPECT_EQ(take(inbox, 3), 3U);
}

TEST(InboxOfANode, KeepsTheNewestProposalsBeyondARound) {
  Inbox inbox{{}};
  for (const std::size_t bytes : {1U, 2U, 3U, 4U})
    inbox.push(of_bytes(bytes));
  std::vector<Proposal> taken;
  EXPECT_EQ(inbox.take_proposals(1, taken, 2), 2U);
  ASSERT_EQ(taken.size(), 2U);
  EXPECT_EQ(taken.back().bytes(), 2U);
  EXPECT_EQ(inbox.held().bytes, 7U);
  taken.clear();
  EXPECT_EQ(inbox.take_proposals(1, taken, 2), 0U);
  EXPECT_EQ(taken.at(0).bytes(), 3U);
}

TEST(InboxOfANode, RefusesProposalsBeyondTheirNumber) {
  Inbox inbox{{.proposals = 2}};
  inbox.push(of_bytes(1));
  inbox.push(of_bytes(1));
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::full);
  EXPECT_EQ(take(inbox), 2U);
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::taken);
}

TEST(InboxOfANode, RefusesProposalsBeyondTheirBytes) {
  Inbox inbox{{.proposal_bytes = 10}};
  EXPECT_EQ(inbox.push(of_bytes(6)), Pushed::wake_loop);
  EXPECT_EQ(inbox.push(of_bytes(5)), Pushed::full);
  EXPECT_EQ(inbox.push(of_bytes(4)), Pushed::taken);
  EXPECT_EQ(take(inbox), 2U);
  EXPECT_EQ(inbox.push(of_bytes(10)), Pushed::taken);
}

TEST(InboxOfANode, TakesOnlyAsManyProposalsAsFit) {
  Inbox inbox{{.proposals = 2}};
  std::vector<Proposal> proposals(3);
  std::size_t taken = 0;
  EXPECT_EQ(inbox.push_all(proposals, taken), Pushed::wake_loop);
  EXPECT_EQ(taken, 2U);
  EXPECT_EQ(inbox.push_all(std::span{proposals}.subspan(2), taken), Pushed::full);
  EXPECT_EQ(taken, 0U);
}

TEST(InboxOfANode, TakesAllProposalsIfTheyFit) {
  Inbox inbox{{.proposals = 5}};
  std::vector<Proposal> proposals(3);
  std::size_t taken = 0;
  EXPECT_EQ(inbox.push_all(proposals, taken), Pushed::wake_loop);
  EXPECT_EQ(taken, 3U);
  EXPECT_EQ(take(inbox), 3U);
}

TEST(InboxOfANode, HasALimitForEachKindOfCall) {
  Inbox inbox{{.waiting_calls = 1}};
  Call first = verify();
  Call second = verify();
  EXPECT_EQ(inbox.push(std::move(first)), Pushed::wake_loop);
  EXPECT_EQ(inbox.push(std::move(second)), Pushed::full);
  EXPECT_EQ(inbox.push(Call{ReloadCall{}}), Pushed::taken);
  std::vector<Call> calls = inbox.take_calls();
  ASSERT_EQ(calls.size(), 2U);
  // NOLINTNEXTLINE(bugprone-use-after-move): a refused argument is not moved from
  EXPECT_EQ(inbox.push(std::move(second)), Pushed::wake_loop);
  finish(std::move(calls.front()));
  finish(std::move(inbox.take_calls().front()));
}

TEST(InboxOfANode, RefusesEverythingOnceItIsClosed) {
  Inbox inbox{{}};
  inbox.push(of_bytes(1));
  inbox.close();
  EXPECT_EQ(inbox.push(of_bytes(1)), Pushed::closed);
  EXPECT_EQ(inbox.push(Call{ReloadCall{}}), Pushed::closed);
  EXPECT_EQ(take(inbox), 1U);
}

}  // namespace
}  // namespace proa::driver
