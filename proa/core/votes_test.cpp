#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

Input vote_request(const ServerId& from, Term term, LogPosition last_log,
                   bool leadership_transfer = false) {
  return received(RequestVoteRequest{.term = term,
                                     .candidate = candidate(from),
                                     .last_log = last_log,
                                     .leadership_transfer = leadership_transfer});
}

Input pre_vote_request(const ServerId& from, Term term, LogPosition last_log) {
  return received(
      RequestPreVoteRequest{.term = term, .candidate = candidate(from), .last_log = last_log});
}

/// The reply that is sent once all writes are durable.
std::vector<Send> answers(Consensus& server) { return take_and_persist(server).send_now; }

const LogPosition kSameLog{.term = {1}, .index = {1}};

// Paper §5.4.1: of two logs, the one that ends in the later term is more up to date. Here that is
// the voter's, although the candidate's log is longer.
TEST(RequestVote, IsDeniedWhenTheVotersLogEndsInALaterTerm) {
  Consensus voter = server({.log = {1, 1, 1, 1, 3}, .term = {3}});

  voter.step(t0, vote_request(b, {4}, {.term = {2}, .index = {9}}));

  const Effects effects = voter.take_effects();
  ASSERT_TRUE(effects.write);
  EXPECT_EQ(effects.write->hard_state, (HardState{.term = {4}}));
  EXPECT_TRUE(effects.send_now.empty());  // not before the new term is durable

  voter.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(voter.take_effects().send_now,
            (std::vector{answer(RequestVoteReply{.term = {4}, .granted = false})}));
}

// Paper §5.4.1: with the same last term the longer log is more up to date.
TEST(RequestVote, IsDeniedWhenTheVotersLogIsLonger) {
  Consensus voter = server({.log = {1, 1, 1}});
  voter.step(t0, vote_request(b, {2}, {.term = {1}, .index = {2}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {2}})}));
}

// Paper Figure 2: votedFor is on stable storage before the reply is sent.
TEST(RequestVote, IsGrantedOnceTheVoteIsDurable) {
  Consensus voter = server({});
  voter.step(t0, vote_request(b, {2}, kSameLog));
  const Effects effects = voter.take_effects();
  ASSERT_TRUE(effects.write);
  EXPECT_EQ(effects.write->hard_state, (HardState{.term = {2}, .vote = candidate(b)}));
  EXPECT_TRUE(effects.send_now.empty());
  voter.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(voter.take_effects().send_now,
            (std::vector{answer(RequestVoteReply{.term = {2}, .granted = true})}));
}

// Paper §5.2: each server votes for at most one candidate in a term, first come, first served.
// No leader has term 0. The request only asks whether the server answers, as old Go servers do not
// answer a pre-vote.
TEST(RequestVote, OfTermZeroIsDenied) {
  auto options = options_for({});
  options.vote_before_configuration = true;
  Consensus voter{t0, options, {}};
  voter.step(t0, vote_request(b, {0}, {}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{})}));
}

TEST(RequestVote, IsGivenOncePerTerm) {
  Consensus voter = server({});
  voter.step(t0, vote_request(b, {2}, kSameLog));
  take_and_persist(voter);
  voter.step(t0, vote_request(c, {2}, {.term = {1}, .index = {9}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {2}})}));
}

TEST(RequestVote, RepeatedWhileTheVoteIsBeingSavedWaitsToo) {
  Consensus voter = server({});
  voter.step(t0, vote_request(b, {2}, kSameLog));
  const Effects first = voter.take_effects();
  voter.step(t0, vote_request(b, {2}, kSameLog));
  EXPECT_TRUE(voter.take_effects().send_now.empty());
  voter.step(t0, Persisted{first.write->ticket});
  const Send grant = answer(RequestVoteReply{.term = {2}, .granted = true});
  EXPECT_EQ(voter.take_effects().send_now, (std::vector{grant, grant}));
}

// As in hashicorp/raft, the stored vote is compared by address.
TEST(RequestVote, AfterARestartIsGrantedToTheSameCandidateOnly) {
  Consensus voter = server({.term = {2}, .vote = candidate(b)});
  voter.step(t0, vote_request(c, {2}, {.term = {1}, .index = {9}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {2}})}));
  voter.step(t0, vote_request(b, {2}, {}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {2}, .granted = true})}));
}

// Thesis §4.2.3: a removed server must not disrupt the cluster. Its log is not newer than the
// voter's, which contains its removal.
TEST(RequestVote, OfAnUnknownServerDoesNotChangeTheTerm) {
  Consensus voter = server({.log = {1, 1}});
  for (const LogPosition its_log : {kSameLog, LogPosition{.term = {1}, .index = {2}}}) {
    voter.step(t0, vote_request(e, {7}, its_log));
    EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {1}})}));
    EXPECT_EQ(voter.view().term, Term{1});
  }
}

// Thesis §4.2.1: the voter's log may end before the entry that added the candidate. If the third of
// three voters is lost, only this candidate can win.
TEST(RequestVote, OfAnUnknownServerWithANewerLogIsGranted) {
  Consensus voter = server({});
  voter.step(t0, vote_request(e, {7}, {.term = {1}, .index = {2}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {7}, .granted = true})}));
}

TEST(RequestVote, OfAnUnknownServerWithANewerLogIsRefusedWhileALeaderIsKnown) {
  Consensus voter = server({});
  voter.step(t0, received(heartbeat(b, {1}), 99));
  voter.take_effects();
  voter.step(t0, vote_request(e, {7}, {.term = {6}, .index = {9}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {1}})}));
  EXPECT_EQ(voter.view().term, Term{1});
}

// Thesis §4.2.3: a server with a leader neither votes nor adopts the term, unless the leader
// started the election by a transfer (thesis §3.10).
TEST(RequestVote, IsRefusedWhileALeaderIsKnown) {
  Consensus voter = server({});
  voter.step(t0, received(heartbeat(b, {1}), 99));
  voter.take_effects();
  voter.step(t0, vote_request(c, {2}, kSameLog));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {1}})}));

  voter.step(t0, vote_request(c, {2}, kSameLog, true));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {2}, .granted = true})}));
}

TEST(RequestVote, OfTheKnownLeaderItselfIsGranted) {
  Consensus voter = server({});
  voter.step(t0, received(heartbeat(b, {1}), 99));
  voter.take_effects();
  voter.step(t0, vote_request(b, {2}, kSameLog));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {2}, .granted = true})}));
}

// A demoted server with a higher term would otherwise block the cluster.
TEST(RequestVote, OfANonvoterRaisesTheTermAndIsRefused) {
  Configuration configuration = voters({a, b, c});
  configuration.servers.push_back(nonvoter(d));
  Consensus voter = server({.configuration = configuration});
  voter.step(t0, vote_request(d, {7}, kSameLog));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {7}})}));
}

// It may have been promoted by an entry that the voter does not have yet (thesis §4.2.1).
TEST(RequestVote, OfANonvoterWithANewerLogIsGranted) {
  Configuration configuration = voters({a, b, c});
  configuration.servers.push_back(nonvoter(d));
  Consensus voter = server({.configuration = configuration});
  voter.step(t0, vote_request(d, {7}, {.term = {1}, .index = {2}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {7}, .granted = true})}));
}

// Paper §5.1: a request with a stale term is refused with the current one.
TEST(RequestVote, OfAnOldTermIsRefused) {
  Consensus voter = server({.term = {5}});
  voter.step(t0, vote_request(b, {4}, {.term = {4}, .index = {9}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {5}})}));
}

// The server may have lost its disk after it voted in that term.
TEST(RequestVote, OfAServerWithoutConfigurationIsRefusedBeforeItAdoptsTheTerm) {
  Consensus fresh = server({.log = {}, .term = {}});
  fresh.step(t0, vote_request(b, {2}, kSameLog));
  EXPECT_EQ(answers(fresh), (std::vector{answer(RequestVoteReply{.term = {0}})}));
  EXPECT_EQ(fresh.view().term, Term{0});
}

TEST(RequestVote, WithoutConfigurationIsGrantedWithTheOption) {
  Options options = options_for({});
  options.vote_before_configuration = true;
  for (const LogPosition last_log : {kSameLog, LogPosition{}}) {
    Consensus fresh{t0, options, {}};
    fresh.step(t0, vote_request(b, {2}, last_log));
    EXPECT_EQ(answers(fresh),
              (std::vector{answer(RequestVoteReply{.term = {2}, .granted = true})}));
  }
}

// Old versions send no id, so the checks of membership and suffrage pass.
TEST(RequestVote, WithoutAnIdSkipsTheChecksOfMembership) {
  Consensus voter = server({});
  voter.step(t0, received(RequestVoteRequest{
                     .term = {2}, .candidate = {.address = {"b:1"}}, .last_log = kSameLog}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {2}, .granted = true})}));
}

// The log lacks acknowledged entries, so it cannot tell whether the candidate has them.
// Thesis §4.2.3: the minimum election timeout counts, not the one that this server drew for itself.
TEST(RequestVote, IsGrantedOnceTheLeaderIsSilentForTheMinimumElectionTimeout) {
  Consensus voter = server({});
  voter.step(t0, received(heartbeat(b, {1})));
  answers(voter);
  voter.step(t0 + 999ms, pre_vote_request(c, {2}, kSameLog));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestPreVoteReply{.term = {1}})}));
  voter.step(t0 + 1000ms, pre_vote_request(c, {2}, kSameLog));
  EXPECT_EQ(answers(voter),
            (std::vector{answer(RequestPreVoteReply{.term = {2}, .granted = true})}));
  voter.step(t0 + 1000ms, vote_request(c, {2}, kSameLog));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {2}, .granted = true})}));
}

TEST(RequestVote, OfATermOutOfRangeIsRefused) {
  Consensus voter = server({});
  voter.step(t0, vote_request(b, {UINT64_MAX}, {.term = {1}, .index = {UINT64_MAX}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {1}})}));
}

// An address may lead back to the same server, which must not vote a second time.
TEST(RequestVote, FromAServerWithTheSameIdIsRefused) {
  Consensus voter = server({});
  voter.step(t0, vote_request(a, {2}, kSameLog));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestVoteReply{.term = {1}})}));
}

// Paper §5.2: after a granted vote a server waits a whole election timeout before it campaigns.
TEST(RequestVote, GrantedResetsTheElectionDeadline) {
  Consensus voter = server({});
  const Instant before = voter.deadline();
  voter.step(before, vote_request(b, {2}, kSameLog));
  EXPECT_GE(voter.deadline(), before + 1000ms);
}

TEST(RequestVote, RefusedDoesNotChangeTheElectionDeadline) {
  Consensus voter = server({.log = {1, 1}});
  const Instant before = voter.deadline();
  voter.step(before, vote_request(b, {2}, kSameLog));
  EXPECT_EQ(voter.view().term, Term{2});
  EXPECT_EQ(voter.deadline(), before);
}

TEST(RequestVote, RefusedDoesNotWaitForEntriesThatAreBeingWritten) {
  Consensus voter = server({});
  voter.step(t0, received(append(b, {1}, kSameLog, {1})));
  ASSERT_TRUE(voter.take_effects().write);
  voter.step(t0, vote_request(c, {2}, kSameLog));  // b is the leader
  EXPECT_EQ(voter.take_effects().send_now, (std::vector{answer(RequestVoteReply{.term = {1}})}));
}

// Thesis §9.6.
TEST(RequestPreVote, IsGrantedByTheLogAndChangesNothing) {
  Consensus voter = server({.log = {1, 1}});
  const Instant before = voter.deadline();
  voter.step(t0, pre_vote_request(b, {2}, {.term = {1}, .index = {2}}));
  EXPECT_EQ(answers(voter),
            (std::vector{answer(RequestPreVoteReply{.term = {2}, .granted = true})}));
  voter.step(t0, pre_vote_request(b, {2}, {.term = {1}, .index = {1}}));
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestPreVoteReply{.term = {2}})}));
  EXPECT_EQ(voter.view().term, Term{1});
  EXPECT_EQ(voter.deadline(), before);
}

// With weaker checks than RequestVote, candidates would raise their term and lose.
TEST(RequestPreVote, IsRefusedWhereRequestVoteWouldBe) {
  Consensus fresh = server({.log = {}, .term = {}});
  fresh.step(t0, pre_vote_request(b, {2}, kSameLog));
  EXPECT_EQ(answers(fresh), (std::vector{answer(RequestPreVoteReply{.term = {0}})}));

  Configuration configuration = voters({a, b, c});
  configuration.servers.push_back(nonvoter(d));
  Consensus voter = server({.configuration = configuration});
  voter.step(t0, pre_vote_request(e, {2}, kSameLog));  // not a member
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestPreVoteReply{.term = {1}})}));
  voter.step(t0, pre_vote_request(d, {2}, kSameLog));  // a non-voter
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestPreVoteReply{.term = {2}})}));
  for (const ServerId& unknown : {e, d}) {  // with a newer log it may be a voter by now
    voter.step(t0, pre_vote_request(unknown, {2}, {.term = {1}, .index = {2}}));
    EXPECT_EQ(answers(voter),
              (std::vector{answer(RequestPreVoteReply{.term = {2}, .granted = true})}));
  }
  for (const Term term : {Term{0}, Term{UINT64_MAX}}) {  // old; out of range
    voter.step(t0, pre_vote_request(b, term, kSameLog));
    EXPECT_EQ(answers(voter), (std::vector{answer(RequestPreVoteReply{.term = {1}})}));
  }
  voter.step(t0, received(heartbeat(c, {1}), 99));
  voter.take_effects();
  voter.step(t0, pre_vote_request(b, {2}, kSameLog));  // c is the leader
  EXPECT_EQ(answers(voter), (std::vector{answer(RequestPreVoteReply{.term = {1}})}));
}

TEST(RequestPreVote, OfTheKnownLeaderItselfIsGranted) {
  Consensus voter = server({});
  voter.step(t0, received(heartbeat(b, {1}), 99));
  voter.take_effects();
  voter.step(t0, pre_vote_request(b, {2}, kSameLog));
  EXPECT_EQ(answers(voter),
            (std::vector{answer(RequestPreVoteReply{.term = {2}, .granted = true})}));
}

}  // namespace
}  // namespace proa::core::test
