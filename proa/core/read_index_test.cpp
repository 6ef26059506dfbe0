#include "proa/core/limits.hpp"
#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

/// A leader of a, b, c whose no-op (entry 2 of term 2) is committed. No request is unanswered.
Consensus leader() {
  Consensus server = test::server({});
  const std::vector<Sent> sent = elect(server);
  server.step(late(), acknowledged(b, sent[0]));
  server.step(late(), acknowledged(c, sent[1]));
  server.step(late(), DeadlineReached{});  // the first heartbeats
  server.take_effects();
  return server;
}

std::vector<Sent> beats_in(const Effects& effects) {
  std::vector<Sent> beats;
  for (const Send& send : effects.send_now) {
    const auto* request = std::get_if<SendRequest>(&send);
    if (request != nullptr && request->what.kind == SentKind::heartbeat) {
      beats.push_back(request->what);
    }
  }
  return beats;
}

Input alive(const ServerId& from, const Sent& what) {
  return replied(from, AppendEntriesReply{.term = what.term, .success = true}, what);
}

std::vector<Completion> done(Consensus& server) { return server.take_effects().complete; }

// Thesis §6.4: the leader records its commit index, confirms by a round of heartbeats that it still
// leads, and answers once that index is applied.
TEST(ReadIndex, IsTheCommitIndexOnceAMajorityHasConfirmed) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}});
  const Effects effects = server.take_effects();
  EXPECT_TRUE(effects.complete.empty());
  const std::vector<Sent> beats = beats_in(effects);
  ASSERT_EQ(beats.size(), 2U);
  server.step(late(), alive(c, beats[1]));
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {7}, .index = {2}}}));
}

// A read of a committed entry would wait for that disk, because only durable entries are applied.
TEST(ReadIndex, NamesNoEntryThatTheLeadersDiskLacks) {
  Consensus server = leader();
  server.step(late(), Proposed{.first = {8}});
  const Effects effects = server.take_effects();
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now.at(0), late())));
  server.step(late(), acknowledged(c, carry_out(server, effects.entries_now.at(1), late())));
  server.step(late(), ReadRequested{.id = {9}, .unconfirmed = true});
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {9}, .index = {2}}}));
  server.step(late(), Persisted{effects.write->ticket});
  EXPECT_EQ(server.take_effects().apply, (IndexRange{{3}, {3}}));
}

// The new term may come before that disk has the entry. Its caller would then get leadership_lost.
TEST(ReadIndex, DoesNotKeepTheCommitIndexBackDuringATransfer) {
  Consensus server = leader();
  server.step(late(), Proposed{.first = {8}});
  const Effects effects = server.take_effects();
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now.at(0), late())));
  server.step(late(), acknowledged(c, carry_out(server, effects.entries_now.at(1), late())));
  server.step(late(), TransferRequested{.id = {9}});
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
}

// The leader's state machine has the new state before the core knows that. A follower with the old
// index would show the old state afterwards.
TEST(ReadIndex, WaitsWhileTheStateMachineRestoresABackup) {
  for (const bool is_refused : {false, true}) {
    Consensus server = leader();
    server.step(late(), RestoreRequested{.id = {6}, .snapshot_last = {100}});
    server.step(late(), RestoreStored{.id = {6}});
    server.step(late(), ReadRequested{.id = {7}});
    server.step(late(), alive(c, beats_in(server.take_effects()).at(1)));
    ASSERT_TRUE(done(server).empty());
    RestoreEnded ended{.id = {6}};
    if (is_refused) ended.error.emplace();
    server.step(late(), ended);
    if (!is_refused) {  // the next leader may still lack the snapshot and its index
      const Effects effects = take_and_persist(server, late());
      ASSERT_TRUE(effects.complete.empty());
      server.step(late(), acknowledged(c, carry_out(server, effects.entries_now.at(1), late())));
    }
    EXPECT_THAT(done(server),
                testing::Contains(Completion{.first = {7}, .index = {is_refused ? 2U : 101U}}));
  }
}

// Thesis §6.4: only a round that began after the read counts. A reply to an older heartbeat may
// have been sent before another leader was elected.
TEST(ReadIndex, CountsNoReplyToAnEarlierRequest) {
  Consensus server = leader();
  server.step(late() + 200ms, DeadlineReached{});
  const Effects before = server.take_effects();
  const std::vector<Sent> old_beats = beats_in(before);
  ASSERT_EQ(old_beats.size(), 2U);
  ASSERT_EQ(before.entries_now.size(), 2U);  // idle appends, also sent before
  const Sent old_append = carry_out(server, before.entries_now[0], late() + 200ms);

  server.step(late() + 200ms, ReadRequested{.id = {7}});
  const std::vector<Sent> beats = beats_in(server.take_effects());
  server.step(late() + 200ms, alive(b, old_beats[0]));
  server.step(late() + 200ms, alive(c, old_beats[1]));
  server.step(late() + 200ms, acknowledged(b, old_append));
  EXPECT_TRUE(done(server).empty());
  server.step(late() + 200ms, alive(b, beats.at(0)));
  EXPECT_EQ(done(server).size(), 1U);
}

/// Whether the read is answered without a round of heartbeats.
bool is_answered_at_once(Consensus server, const ServerId& follower, Term term = {2}) {
  server.step(late(),
              ReadRequested{.id = {7}, .confirmed_by = {{.follower = follower, .term = term}}});
  const Effects effects = server.take_effects();
  EXPECT_NE(effects.complete.empty(), beats_in(effects).empty());
  return effects.complete == std::vector{Completion{.first = {7}, .index = {2}}};
}

Consensus leader_of(Configuration configuration) {
  Consensus server = test::server({.configuration = std::move(configuration)});
  const std::vector<Sent> sent = elect(server);
  server.step(late(), acknowledged(b, sent.at(0)));
  server.step(late(), acknowledged(c, sent.at(1)));
  EXPECT_EQ(server.commit_index(), LogIndex{2});
  server.take_effects();
  return server;
}

TEST(ReadIndex, IsConfirmedByTheRequestOfAFollowerInTheSameTerm) {
  EXPECT_TRUE(is_answered_at_once(leader(), b));
  EXPECT_FALSE(is_answered_at_once(leader(), b, Term{1}));
  EXPECT_FALSE(is_answered_at_once(leader(), b, Term{3}));
}

TEST(ReadIndex, IsConfirmedByAFollowerOnlyIfBothAreAMajority) {
  EXPECT_FALSE(is_answered_at_once(leader(), a));
  EXPECT_FALSE(is_answered_at_once(leader(), d));
  EXPECT_FALSE(is_answered_at_once(leader_of(voters({a, b, c, d})), b));
  const Configuration with_nonvoter{{voter(a), voter(b), voter(c), nonvoter(d)}};
  EXPECT_TRUE(is_answered_at_once(leader_of(with_nonvoter), b));
  EXPECT_FALSE(is_answered_at_once(leader_of(with_nonvoter), d));
}

TEST(ReadIndex, IsNotConfirmedByAFollowerBeforeTheIndexIsKnown) {
  Consensus elected = test::server({});
  elect(elected);
  EXPECT_FALSE(is_answered_at_once(std::move(elected), b));

  Consensus restoring = leader();
  restoring.step(late(), RestoreRequested{.id = {6}, .snapshot_last = {100}});
  restoring.step(late(), RestoreStored{.id = {6}});
  EXPECT_FALSE(is_answered_at_once(std::move(restoring), b));
}

TEST(ReadIndex, AsksNoMajorityIfUnconfirmed) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}, .unconfirmed = true});
  const Effects effects = server.take_effects();
  EXPECT_TRUE(beats_in(effects).empty());
  EXPECT_EQ(effects.complete, (std::vector{Completion{.first = {7}, .index = {2}}}));
}

// Paper §8: a new leader may not know yet that acknowledged entries are committed.
TEST(ReadIndex, WaitsForACommitOfTheTermEvenIfUnconfirmed) {
  Consensus server = test::server({});
  const std::vector<Sent> sent = elect(server);
  server.step(late(), ReadRequested{.id = {7}, .unconfirmed = true});
  const Effects effects = server.take_effects();
  EXPECT_TRUE(effects.complete.empty());
  server.step(late(), alive(b, beats_in(effects).at(0)));
  EXPECT_TRUE(done(server).empty());
  server.step(late(), acknowledged(b, sent[0]));
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {7}, .index = {2}}}));
}

TEST(ReadIndex, DoesNotJoinARoundThatWasSent) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}});
  const std::vector<Sent> first = beats_in(server.take_effects());
  server.step(late(), ReadRequested{.id = {8}});
  EXPECT_TRUE(beats_in(server.take_effects()).empty()) << "one round at a time";
  server.step(late(), alive(b, first.at(0)));
  const Effects effects = server.take_effects();
  EXPECT_EQ(effects.complete, (std::vector{Completion{.first = {7}, .index = {2}}}));
  const std::vector<Sent> second = beats_in(effects);
  ASSERT_EQ(second.size(), 1U) << "the waiting read begins the next";
  server.step(late(), alive(c, first.at(1)));
  EXPECT_TRUE(done(server).empty()) << "c answers the round before";
  server.step(late(), alive(b, second.at(0)));
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {8}, .index = {2}}}));
}

// Otherwise the heartbeats for a slow voter would pile up in its transport.
TEST(ReadIndex, AsksAVoterAgainOnlyAfterItsReply) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}});
  const std::vector<Sent> first = beats_in(server.take_effects());
  server.step(late(), alive(b, first.at(0)));
  server.step(late(), ReadRequested{.id = {8}});
  EXPECT_EQ(beats_in(server.take_effects()).size(), 1U);

  server.step(late(), alive(c, first.at(1)));
  server.step(late(), alive(c, beats_in(server.take_effects()).at(0)));
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {8}, .index = {2}}})) << "without b";
}

TEST(ReadIndex, ReadsOfOneTurnShareARound) {
  Consensus server = leader();
  for (std::uint64_t id = 1; id <= 3; ++id)
    server.step(late(), ReadRequested{.id = {id}});
  const std::vector<Sent> beats = beats_in(server.take_effects());
  ASSERT_EQ(beats.size(), 2U);
  server.step(late(), alive(b, beats[0]));
  EXPECT_EQ(done(server).size(), 3U);
}

TEST(ReadIndex, IsConfirmedByAnAcknowledgedAppendToo) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}});
  server.step(late(), Proposed{.first = {8}});
  const Effects effects = server.take_effects();
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now.at(0), late())));
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {7}, .index = {2}}}));
}

// Paper §8: at the start of its term a leader does not know which entries are committed.
TEST(ReadIndex, WaitsForTheFirstCommitOfTheTerm) {
  Consensus server = test::server({});
  const std::vector<Sent> sent = elect(server);
  server.step(late(), ReadRequested{.id = {7}});
  server.step(late(), ReadRequested{.id = {8}, .verify_only = true});
  const std::vector<Sent> beats = beats_in(server.take_effects());
  server.step(late(), alive(b, beats.at(0)));
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {8}}}))
      << "it may confirm that it leads, but does not know the commit index";
  server.step(late(), acknowledged(b, sent[0]));
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {7}, .index = {2}}}));
}

TEST(ReadIndex, CountsVotersOnly) {
  Configuration configuration = voters({a, b, c});
  configuration.servers.push_back(nonvoter(d));
  configuration.servers.push_back(nonvoter(e));
  Consensus server = test::server({.configuration = configuration});
  const std::vector<Sent> sent = elect(server);
  server.step(late(), acknowledged(b, sent[0]));
  server.take_effects();
  server.step(late(), ReadRequested{.id = {7}});
  const std::vector<Sent> beats = beats_in(server.take_effects());
  EXPECT_EQ(beats.size(), 2U) << "no use in asking others";
  server.step(late(), alive(d, beats.at(0)));
  server.step(late(), alive(e, beats.at(0)));
  EXPECT_TRUE(done(server).empty());
}

TEST(ReadIndex, OfASingleServerIsConfirmedAtOnce) {
  Consensus server = test::server({.configuration = voters({a})});
  elect(server);
  server.step(late(), ReadRequested{.id = {7}});
  EXPECT_EQ(done(server), (std::vector{Completion{.first = {7}, .index = {2}}}));
}

TEST(ReadIndex, FailsOnAFollowerAndWhenLeadershipIsLost) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}});
  server.step(late(), received(heartbeat(b, {9})));
  server.step(late(), ReadRequested{.id = {8}});
  const std::vector<Completion> failed = done(server);
  ASSERT_EQ(failed.size(), 2U);
  EXPECT_EQ(failed[0].error->code, Errc::leadership_lost);
  EXPECT_EQ(failed[0].error->outcome, Outcome::not_executed);
  EXPECT_EQ(failed[1].error->code, Errc::not_leader);
}

// Round numbers start anew with each leadership.
TEST(ReadIndex, CountsNoReplyOfAnEarlierTerm) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}});
  const Sent old = beats_in(server.take_effects()).at(0);
  server.step(late(), received(heartbeat(b, {3})));
  take_and_persist(server, late());
  server.step(late(late()), DeadlineReached{});
  take_and_persist(server, late(late()));
  server.step(late(late()), replied(b, RequestVoteReply{.term = {4}, .granted = true},
                                    {.term = {4}, .kind = SentKind::vote}));
  ASSERT_EQ(server.view().role, Role::leader);
  server.step(late(late()), ReadRequested{.id = {8}, .verify_only = true});
  server.take_effects();
  server.step(late(late()), alive(b, old));
  server.step(late(late()), alive(c, old));
  EXPECT_TRUE(done(server).empty());
}

// The refusal may contain the current term, although the request is from an earlier leadership.
TEST(ReadIndex, CountsNoRefusalOfARequestOfAnEarlierTerm) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}});
  Sent old = beats_in(server.take_effects()).at(0);
  old.term = {1};
  server.step(late(), replied(b, AppendEntriesReply{.term = {2}}, old));
  server.step(late(), replied(c, AppendEntriesReply{.term = {2}}, old));
  EXPECT_TRUE(done(server).empty());
}

// A reply to a regular request may have confirmed the read already.
TEST(ReadIndex, StartsNoRoundWithoutWaitingReads) {
  Consensus server = leader();
  server.step(late(), ReadRequested{.id = {7}});
  ASSERT_EQ(beats_in(server.take_effects()).size(), 2U);
  server.step(late(), ReadRequested{.id = {8}});
  server.step(late(), Proposed{.first = {9}});
  const SendEntries send = server.take_effects().entries_now.at(0);
  server.step(late(), acknowledged(b, carry_out(server, send, late())));
  const Effects effects = server.take_effects();
  EXPECT_EQ(effects.complete.size(), 2U);
  EXPECT_TRUE(beats_in(effects).empty());
}

}  // namespace
}  // namespace proa::core::test
