#include "proa/core/snapshot_support_test.hpp"

namespace proa::core::test {
namespace {

// Paper §7: once a snapshot is stored, earlier entries may be removed. The last ones stay for
// followers that are a little behind.
TEST(Snapshot, CompactsTheLogUpToTheTrailingEntries) {
  Consensus server{t0, trailing(2), log_of({1, 1, 1, 1, 1, 1}, {5}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {5}})});
  EXPECT_EQ(server.take_effects().compact, LogIndex{4});
  EXPECT_EQ(server.view().snapshot, (LogPosition{{1}, {5}}));

  Consensus none{t0, trailing(0), log_of({1, 1, 1, 1, 1, 1}, {5}, {1})};
  none.take_effects();
  none.step(t0, SnapshotTaken{meta({{1}, {5}})});
  EXPECT_EQ(none.take_effects().compact, LogIndex{5}) << "never more than the snapshot covers";

  Consensus all{t0, trailing(10), log_of({1, 1, 1, 1, 1, 1}, {5}, {1})};
  all.take_effects();
  all.step(t0, SnapshotTaken{meta({{1}, {5}})});
  EXPECT_EQ(all.take_effects().compact, std::nullopt);
}

TEST(Snapshot, RemovesTrailingEntriesThatTakeTooMuchOfTheDisk) {
  Consensus server{t0, trailing(10), log_of({1, 1, 1, 1, 1, 1}, {5}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{.snapshot = meta({{1}, {5}}), .too_old = {3}});
  EXPECT_EQ(server.take_effects().compact, LogIndex{3});
}

TEST(Snapshot, OlderThanTheNewestIsIgnored) {
  Consensus server{t0, trailing(0), log_of({1, 1, 1, 1, 1, 1}, {5}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {5}})});
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {3}})});
  EXPECT_EQ(server.take_effects().compact, std::nullopt);
  EXPECT_EQ(server.view().snapshot, (LogPosition{{1}, {5}}));
}

TEST(Snapshot, MatchesThePreviousEntryOfAnAppend) {
  Consensus server{t0, trailing(0), log_of({1, 1, 1, 1}, {4}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {3}})});
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1, 1, 1})));
  EXPECT_EQ(server.view().last_log, (LogPosition{{1}, {5}}));
}

// The leader has another entry where this server's snapshot ends, so their states differ. Only this
// entry shows it.
TEST(Snapshot, ThatContradictsTheLeadersLogIsReported) {
  Consensus server{t0, trailing(0), log_of({1, 1, 1, 1}, {3}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {3}})});
  server.step(t0, received(append(b, {2}, {{2}, {3}}, {2, 2}), 1));
  server.step(t0, received(append(b, {2}, {{1}, {2}}, {2, 2, 2}), 2));
  const Effects effects = take_and_persist(server);
  EXPECT_THAT(effects.send_now,
              testing::ElementsAre(answer(AppendEntriesReply{
                                       .term = {2}, .last_log = {4}, .no_retry_backoff = true}),
                                   answer(AppendEntriesReply{.term = {2}, .last_log = {4}}, 2)));
  ASSERT_EQ(effects.incidents.size(), 1U);
  EXPECT_EQ(server.view().last_log, (LogPosition{{1}, {4}}));
}

// Paper Figure 13: a snapshot replaces a log that does not contain its last entry; it is
// acknowledged once the log on disk has been restarted too.
TEST(InstallSnapshot, ReplacesALogThatDoesNotReachIt) {
  Consensus server = test::server({});
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {9}}, {voters({a, b}), {7}})));
  Effects effects = server.take_effects();
  EXPECT_EQ(effects.install, RequestId{1});
  EXPECT_TRUE(effects.send_now.empty());

  server.step(t0, SnapshotInstalled{.id = {1}});
  effects = server.take_effects();
  EXPECT_EQ(effects.appended, (std::vector<Appended>{LogRestarted{.after = {{1}, {9}}}}));
  ASSERT_TRUE(effects.write);
  EXPECT_EQ(effects.write->restart_after, (LogPosition{{1}, {9}}));
  EXPECT_TRUE(effects.send_now.empty()) << "not before the restart is durable";
  const View view = server.view();
  EXPECT_EQ(view.last_log, (LogPosition{{1}, {9}}));
  EXPECT_EQ(view.commit_index, LogIndex{9});
  EXPECT_EQ(view.latest_configuration, (ConfigurationAt{voters({a, b}), {7}}));
  EXPECT_FALSE(effects.apply);

  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.take_effects().send_now,
            (std::vector{answer(InstallSnapshotReply{.term = {1}, .success = true})}));
}

// The leader must not count a state that this server does not have.
TEST(InstallSnapshot, ThatContradictsCommittedEntriesIsRefusedAndReported) {
  Consensus server{t0, trailing(0), log_of({1, 1, 1, 1}, {3}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {3}})});
  server.step(t0, install(b, {2}, meta({{2}, {3}})));
  const Effects effects = take_and_persist(server);
  EXPECT_THAT(effects.send_now, testing::ElementsAre(answer(InstallSnapshotReply{.term = {2}})));
  ASSERT_EQ(effects.incidents.size(), 1U);
  EXPECT_EQ(effects.incidents[0].kind, Incident::Kind::commit_contradicted);
}

TEST(InstallSnapshot, ThatEndsInAnEarlierTermThanACommittedEntryIsRefusedAndReported) {
  Consensus server = test::server({.log = {1, 1, 2, 3}, .term = {4}, .commit_hint = {3}});
  server.step(t0, install(b, {4}, meta({{1}, {9}}), 1));
  server.step(t0, install(b, {4}, meta({{2}, {9}}), 2));  // only the last entry has a later term
  const Effects effects = take_and_persist(server);
  EXPECT_THAT(effects.send_now, testing::ElementsAre(answer(InstallSnapshotReply{.term = {4}})));
  EXPECT_EQ(effects.incidents.at(0).kind, Incident::Kind::commit_contradicted);
  EXPECT_EQ(effects.install, RequestId{2});
}

// A recovery commits what a server has, also entries that the new leader's log lacks. Terms
// never fall along a log, so a later term before the end of the own snapshot shows another log.
TEST(Snapshot, ThatEndsInAnEarlierTermThanTheLeadersEntriesIsReported) {
  Consensus server{t0, trailing(0), log_of({1, 1, 1, 1, 1}, {5}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {5}})});
  server.step(t0, install(b, {2}, meta({{2}, {3}}), 1));
  server.step(t0, received(append(b, {2}, {{2}, {3}}, {}), 2));
  server.step(t0, received(append(b, {2}, {{1}, {2}}, {1, 2}), 3));
  const Effects effects = take_and_persist(server);
  EXPECT_THAT(effects.send_now,
              testing::ElementsAre(answer(InstallSnapshotReply{.term = {2}}),
                                   answer(AppendEntriesReply{.term = {2}, .last_log = {5}}, 2),
                                   answer(AppendEntriesReply{.term = {2}, .last_log = {5}}, 3)));
  ASSERT_EQ(effects.incidents.size(), 3U);
  for (const Incident& incident : effects.incidents)
    EXPECT_EQ(incident.kind, Incident::Kind::commit_contradicted);
}

// Only the follower's last entry conflicts. hashicorp/raft keeps it and installs the snapshot again
// and again.
TEST(InstallSnapshot, DiscardsConflictingEntries) {
  Consensus server = test::server({.log = {1, 1, 2, 2, 2}, .term = {3}});
  server.take_effects();
  server.step(t0, install(b, {3}, meta({{3}, {4}})));
  server.take_effects();
  server.step(t0, SnapshotInstalled{.id = {1}});
  EXPECT_EQ(server.view().last_log, (LogPosition{{3}, {4}}));
  server.step(t0, received(append(b, {3}, {{3}, {4}}, {3}), 2));
  EXPECT_EQ(server.view().last_log, (LogPosition{{3}, {5}}));
}

// Only a faulty leader sends all of these. The snapshot would replace committed entries.
TEST(InstallSnapshot, KeepsEntriesThatContradictItFromBeingCommitted) {
  Consensus server = test::server({.log = {1, 1, 2, 2, 2}, .term = {3}});
  server.take_effects();
  server.step(t0, install(b, {3}, meta({{3}, {4}})));
  server.step(t0, received(append(b, {3}, {{2}, {3}}, {}, {5}), 2));
  server.step(t0, received(append(b, {3}, {{2}, {4}}, {}, {5}), 3));
  server.step(t0, received(append(b, {3}, {{2}, {5}}, {}, {5}), 4));
  server.step(t0, install(b, {3}, meta({{2}, {5}}), 5));
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
  server.step(t0, SnapshotInstalled{.id = {1}});
  EXPECT_EQ(server.view().last_log, (LogPosition{{3}, {4}}));
}

// The snapshot is that of an interrupted restore, and the new leader lacks it.
TEST(InstallSnapshot, RefusesEntriesThatItWouldDrop) {
  for (const std::uint64_t end : {2U, 9U}) {
    Consensus server = test::server({});
    server.step(t0, install(b, {1}, meta({{1}, {end}})));
    server.step(t0, received(append(c, {2}, {{1}, {1}}, {2, 2}), 2));
    EXPECT_THAT(take_and_persist(server).send_now,
                testing::ElementsAre(answer(AppendEntriesReply{.term = {2}, .last_log = {1}}, 2)));
    server.step(t0, SnapshotInstalled{.id = {1}, .error = Error{}});
    server.step(t0, received(append(c, {2}, {{1}, {1}}, {2, 2}), 3));
    EXPECT_EQ(server.view().last_log, (LogPosition{{2}, {3}}));
  }
}

TEST(InstallSnapshot, RefusesAVoteButNoPreVoteToACandidateWithAnOlderLog) {
  Consensus server = test::server({});
  server.step(t0, install(b, {1}, meta({{1}, {9}})));
  const LogPosition before{{1}, {8}};
  const auto ask = [&](auto request) {
    server.step(late(), received(request, 2));
    return take_and_persist(server, late()).send_now;
  };
  EXPECT_EQ(ask(RequestPreVoteRequest{.term = {2}, .candidate = candidate(c), .last_log = before}),
            std::vector{answer(RequestPreVoteReply{.term = {2}, .granted = true}, 2)});
  EXPECT_EQ(ask(RequestVoteRequest{.term = {2}, .candidate = candidate(c), .last_log = before}),
            std::vector{answer(RequestVoteReply{.term = {2}}, 2)});
  EXPECT_EQ(ask(RequestVoteRequest{.term = {3}, .candidate = candidate(c), .last_log = {{1}, {9}}}),
            std::vector{answer(RequestVoteReply{.term = {3}, .granted = true}, 2)});
}

TEST(InstallSnapshot, ReplacesAnUncommittedConfiguration) {
  Consensus server = test::server({.term = {2}});
  AppendEntriesInfo request = append(b, {2}, {{1}, {1}}, {2, 2});
  request.entries.configurations = {{voters({a}), {3}}};
  server.step(t0, received(request));
  take_and_persist(server);
  EXPECT_EQ(server.view().latest_configuration.index, LogIndex{3});
  server.step(t0, install(c, {4}, meta({{4}, {8}}), 2));
  take_and_persist(server);
  server.step(t0, SnapshotInstalled{.id = {2}});
  EXPECT_EQ(server.view().latest_configuration, (ConfigurationAt{voters({a, b, c}), {1}}));
}

// An old snapshot must not move the state machine back.
TEST(InstallSnapshot, OfCommittedEntriesIsAcknowledgedWithoutInstalling) {
  Consensus server = test::server({.log = {1, 1, 1, 1}, .commit_hint = {3}});
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {2}})));
  Effects effects = server.take_effects();
  EXPECT_FALSE(effects.install);
  EXPECT_EQ(effects.send_now,
            (std::vector{answer(InstallSnapshotReply{.term = {1}, .success = true})}));

  // Entry 4 is in the log, and the snapshot shows that it is committed.
  server.step(t0, install(b, {1}, meta({{1}, {4}})));
  effects = server.take_effects();
  EXPECT_FALSE(effects.install);
  EXPECT_EQ(effects.apply, (IndexRange{{4}, {4}}));
}

// Older entries must not be applied to the snapshot's state. Appends may arrive meanwhile and move
// the commit index beyond the snapshot.
TEST(InstallSnapshot, DelaysApplyAndKeepsANewerCommitIndex) {
  Consensus server = test::server({});
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {4}})));
  server.take_effects();
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1, 1}), 2));
  server.step(t0, received(append(b, {1}, {{1}, {4}}, {1, 1}, {5}), 3));
  const Effects effects = take_and_persist(server);
  EXPECT_EQ(server.view().commit_index, LogIndex{5});
  EXPECT_FALSE(effects.apply);

  server.step(t0, SnapshotInstalled{.id = {1}});
  const Effects after = server.take_effects();
  EXPECT_EQ(server.view().commit_index, LogIndex{5});
  EXPECT_EQ(server.view().last_log, (LogPosition{{1}, {6}})) << "a log that holds its end goes on";
  EXPECT_EQ(after.apply, (IndexRange{{5}, {5}})) << "behind the snapshot, each entry once";
}

// Compaction may run before earlier writes, so it must not remove entries that are not written yet.
TEST(InstallSnapshot, CompactsOnlyDurableEntries) {
  Consensus server{t0, trailing(0), log_of({1, 1}, {1}, {1})};
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {4}})));
  server.take_effects();
  server.step(t0, received(append(b, {1}, {{1}, {2}}, {1, 1, 1}), 2));
  const Effects unsynced = server.take_effects();
  server.step(t0, SnapshotInstalled{.id = {1}});
  EXPECT_EQ(server.take_effects().compact, LogIndex{2});

  server.step(t0, Persisted{unsynced.write->ticket});
  server.step(t0, received(append(b, {1}, {{1}, {5}}, {}, {5}), 3));
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {5}})});
  EXPECT_EQ(server.take_effects().compact, LogIndex{5}) << "the rest goes with the next snapshot";
}

TEST(InstallSnapshot, ThatFailsIsRefusedAndApplyContinues) {
  Consensus server = test::server({});
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {9}})));
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1}, {2}), 2));
  take_and_persist(server);
  server.step(t0, SnapshotInstalled{.id = {1}, .error = Error{}});
  const Effects effects = server.take_effects();
  EXPECT_EQ(effects.send_now, (std::vector{answer(InstallSnapshotReply{.term = {1}})}));
  EXPECT_EQ(effects.apply, (IndexRange{{2}, {2}}));
  EXPECT_EQ(server.view().snapshot, LogPosition{});
}

TEST(InstallSnapshot, IsRefusedWhileAnotherIsInstalled) {
  Consensus server = test::server({});
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {9}}), 1));
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {9}}), 2));
  const Effects effects = server.take_effects();
  EXPECT_FALSE(effects.install);
  EXPECT_EQ(effects.send_now, (std::vector{answer(InstallSnapshotReply{.term = {1}}, 2)}));
}

TEST(InstallSnapshot, OfAnOldTermIsRefused) {
  Consensus server = test::server({.term = {5}});
  server.take_effects();
  server.step(t0, install(b, {4}, meta({{4}, {9}})));
  EXPECT_EQ(server.take_effects().send_now,
            (std::vector{answer(InstallSnapshotReply{.term = {5}})}));
}

// A new term began while the snapshot was stored. The snapshot is used all the same.
TEST(InstallSnapshot, IsNotAcknowledgedToALeaderOfAnOldTerm) {
  Consensus server = test::server({});
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {9}})));
  server.step(t0, received(heartbeat(c, {3}), 2));
  take_and_persist(server);
  server.step(t0, SnapshotInstalled{.id = {1}});
  EXPECT_THAT(take_and_persist(server).send_now,
              testing::ElementsAre(answer(InstallSnapshotReply{.term = {3}})));
  EXPECT_EQ(server.view().commit_index, LogIndex{9});
}

TEST(InstallSnapshot, OfTheSameTermMakesACandidateAFollower) {
  Consensus server = test::server({});
  server.step(late(), DeadlineReached{});
  take_and_persist(server, late());
  server.step(late(), install(b, {2}, meta({{1}, {9}})));
  EXPECT_EQ(server.view().role, Role::follower);
  EXPECT_EQ(server.take_effects().install, RequestId{1});
}

TEST(InstallSnapshot, PreventsCampaigns) {
  Consensus server = test::server({});
  server.step(t0, install(b, {1}, meta({{1}, {9}})));
  server.step(late(), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower);
  server.step(late(), SnapshotInstalled{.id = {1}});
  server.step(late(late()), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::candidate);
}

TEST(InstallSnapshot, ThatIsMalformedIsRefusedAndReported) {
  for (const SnapshotMeta& bad : {
           meta({}, {voters({a, b, c}), {}}),            // covers nothing
           meta({{1}, {UINT64_MAX}}),                    // out of range
           meta({{1}, {INT64_MAX}}),                     // leaves no index for entries
           meta({{9}, {9}}),                             // of a later term than the leader's
           meta({{1}, {9}}, {voters({a, b, c}), {10}}),  // a configuration after its end
           meta({{1}, {9}}, {Configuration{}, {1}}),     // no servers
       }) {
    Consensus server = test::server({});
    server.take_effects();
    server.step(t0, install(b, {1}, bad));
    const Effects effects = server.take_effects();
    EXPECT_FALSE(effects.install);
    EXPECT_EQ(effects.send_now, (std::vector{answer(InstallSnapshotReply{.term = {1}})}));
    EXPECT_EQ(effects.incidents.size(), 1U);
  }
}

TEST(InstallSnapshot, OfATermOutOfRangeIsRefusedAndReported) {
  Consensus server = test::server({});
  server.take_effects();
  server.step(t0, install(b, {UINT64_MAX}, meta({{1}, {9}})));
  const Effects effects = server.take_effects();
  EXPECT_FALSE(effects.install);
  EXPECT_EQ(effects.incidents.size(), 1U);
  EXPECT_EQ(server.view().term, Term{1});
}

// This server has compacted the snapshot's last entry, so it cannot compare the terms.
TEST(InstallSnapshot, OfCompactedEntriesIsAcknowledgedWithoutInstalling) {
  Consensus server{t0, trailing(0), log_of({1, 1, 1, 1, 1, 1}, {5}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {5}})});
  server.take_effects();
  server.step(t0, install(b, {1}, meta({{1}, {3}})));
  const Effects effects = server.take_effects();
  EXPECT_FALSE(effects.install);
  EXPECT_EQ(effects.send_now,
            (std::vector{answer(InstallSnapshotReply{.term = {1}, .success = true})}));
}

}  // namespace
}  // namespace proa::core::test
