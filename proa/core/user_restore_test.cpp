#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

/// A leader of term 2 whose no-op is committed, at index 2.
Consensus settled_leader() {
  Consensus server = test::server({});
  const std::vector<Sent> probes = elect(server);
  server.step(late(), acknowledged(b, probes[0]));
  take_and_persist(server, late());
  return server;
}

// No log has this index, so every follower needs the snapshot.
TEST(UserRestore, GetsAnIndexAfterTheLogAndTheSnapshot) {
  Consensus server = settled_leader();
  const LogIndex last = server.view().last_log.index;
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  const Effects effects = server.take_effects();
  ASSERT_TRUE(effects.restore);
  EXPECT_EQ(effects.restore->last, (LogPosition{{2}, {101}}));
  EXPECT_EQ(effects.restore->configuration, server.view().latest_configuration);

  Consensus other = settled_leader();
  other.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {}});
  EXPECT_EQ(other.take_effects().restore->last.index, next(last));
}

TEST(UserRestore, RestartsTheLogAndWaitsForANoOp) {
  Consensus server = settled_leader();
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  server.take_effects();
  server.step(late(), RestoreEnded{.id = {7}});
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.appended.size(), 2U);
  EXPECT_EQ(effects.appended[0], (Appended{LogRestarted{.after = {{2}, {101}}}}));
  EXPECT_EQ(std::get<OwnEntries>(effects.appended[1]).first, LogIndex{102});
  EXPECT_EQ(std::get<OwnEntries>(effects.appended[1]).first_proposal, ProposalId{7});
  ASSERT_TRUE(effects.write);
  EXPECT_EQ(effects.write->restart_after, (LogPosition{{2}, {101}}));
  EXPECT_EQ(server.view().commit_index, LogIndex{101});
  server.step(late(), rejected(b, carry_out(server, effects.entries_now.at(0), late()), 2));
  EXPECT_FALSE(server.take_effects().snapshots_now.empty()) << "the followers need it now";
}

TEST(UserRestore, PreventsAppendsMeanwhile) {
  Consensus server = settled_leader();
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  server.step(late(), Proposed{.first = {8}});
  server.step(late(), TransferRequested{.id = {9}});
  server.step(late(), RestoreRequested{.id = {10}, .snapshot_last = {5}});
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.complete.size(), 3U);
  for (const Completion& refused : effects.complete)
    EXPECT_EQ(refused.error->code, Errc::busy);
  EXPECT_TRUE(effects.appended.empty());
}

TEST(UserRestore, ThatCannotBeStoredChangesNothing) {
  Consensus server = settled_leader();
  const View before = server.view();
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  server.take_effects();
  server.step(late(), RestoreEnded{.id = {7}, .error = Error{.code = Errc::io_error}});
  const Effects effects = server.take_effects();
  EXPECT_EQ(effects.complete.at(0).error->code, Errc::io_error);
  EXPECT_EQ(server.view().last_log, before.last_log);
  server.step(late(), Proposed{.first = {8}});
  EXPECT_EQ(server.take_effects().appended.size(), 1U);
}

TEST(UserRestore, FailsWhenLeadershipIsLost) {
  Consensus server = settled_leader();
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  server.take_effects();
  server.step(late(), received(heartbeat(c, {5}), 2));
  EXPECT_EQ(server.take_effects().complete.at(0).error->code, Errc::leadership_lost);
  server.step(late(), RestoreEnded{.id = {7}});
  EXPECT_EQ(server.view().snapshot, LogPosition{});
}

// A later start would drop the entries that it takes from the new leader.
TEST(UserRestore, ThatIsStoredReplacesTheLogOfALeaderThatIsDeposed) {
  Consensus server = settled_leader();
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  server.step(late(), RestoreStored{.id = {7}});
  EXPECT_TRUE(server.take_effects().appended.empty()) << "the state machine may refuse it";
  server.step(late(), received(heartbeat(c, {5}), 2));
  const Effects effects = server.take_effects();
  EXPECT_EQ(effects.complete.at(0).error->outcome, Outcome::unknown);
  ASSERT_TRUE(effects.write);
  EXPECT_EQ(effects.write->restart_after, (LogPosition{{2}, {101}}));
  EXPECT_EQ(server.view().snapshot, (LogPosition{{2}, {101}}));
}

TEST(UserRestore, ThatIsBeingClosedKeepsADeposedLeaderFromPromisesUntilItIsRemoved) {
  Consensus server = settled_leader();
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  server.step(late(), RestoreClosing{.id = {7}});
  server.step(late(), received(heartbeat(c, {5}), 2));
  EXPECT_EQ(take_and_persist(server, late()).complete.at(0).error->outcome, Outcome::unknown);
  const auto last_after_an_append = [&] {
    server.step(late(), received(append(c, {5}, {{2}, {2}}, {5}), 3));
    take_and_persist(server, late());
    return server.view().last_log;
  };
  EXPECT_EQ(last_after_an_append(), (LogPosition{{2}, {2}}));
  server.step(late(late()), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower);
  server.step(late(late()), RestoreEnded{.id = {7}, .error = Error{}});
  EXPECT_EQ(last_after_an_append(), (LogPosition{{5}, {3}}));
  EXPECT_EQ(server.view().snapshot, LogPosition{});
}

TEST(UserRestore, LetsNoSnapshotBeSentUntilItHasEnded) {
  Consensus server = settled_leader();
  server.step(late(), Proposed{.first = {6}});
  const SendEntries first = server.take_effects().entries_now.at(0);
  server.step(late(), rejected(first.to, carry_out(server, first, late()), 1));
  const SendEntries sent = server.take_effects().entries_now.at(0);
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  server.step(late(), EntriesUnavailable{.to = sent.to, .generation = sent.generation});
  EXPECT_TRUE(server.take_effects().snapshots_now.empty());
  server.step(late(), RestoreEnded{.id = {7}, .error = Error{.code = Errc::corrupt}});
  EXPECT_EQ(server.take_effects().snapshots_now.size(), 1U);
}

// The snapshot may be stored only after the server was deposed and elected again.
TEST(UserRestore, IsIgnoredInALaterLeadership) {
  Consensus server = settled_leader();
  server.step(late(), RestoreRequested{.id = {7}, .snapshot_last = {100}});
  server.step(late(), received(heartbeat(c, {3}), 2));
  take_and_persist(server, late());
  const Instant again = late(late());
  server.step(again, DeadlineReached{});
  take_and_persist(server, again);
  server.step(again, replied(b, RequestVoteReply{.term = {4}, .granted = true},
                             {.term = {4}, .kind = SentKind::vote}));
  ASSERT_EQ(server.view().role, Role::leader);
  server.step(again, RestoreEnded{.id = {7}});
  EXPECT_EQ(server.view().snapshot, LogPosition{});

  const SendEntries sent = take_and_persist(server, again).entries_now.at(0);
  server.step(again, acknowledged(sent.to, carry_out(server, sent, again)));
  server.step(again, RestoreRequested{.id = {8}, .snapshot_last = {200}});
  ASSERT_TRUE(server.take_effects().restore);
  server.step(again, RestoreEnded{.id = {7}});
  EXPECT_EQ(server.view().snapshot, LogPosition{}) << "of the one that is waited for now";
}

TEST(UserRestore, IsRefusedByAFollower) {
  Consensus server = test::server({});
  server.step(t0, RestoreRequested{.id = {7}, .snapshot_last = {100}});
  EXPECT_EQ(server.take_effects().complete.at(0).error->code, Errc::not_leader);
}

}  // namespace
}  // namespace proa::core::test
