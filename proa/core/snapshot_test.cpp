#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

SnapshotMeta meta(LogPosition last, ConfigurationAt configuration = {voters({a, b, c}), {1}}) {
  return {.id = "s", .last = last, .configuration = std::move(configuration), .size = 10};
}

Input install(const ServerId& leader, Term term, SnapshotMeta snapshot, std::uint64_t id = 1) {
  return received(
      InstallSnapshotRequest{
          .term = term, .leader = sender(leader), .snapshot = std::move(snapshot)},
      id);
}

Options trailing(std::uint64_t entries) {
  Options options = options_for({});
  options.trailing_logs = entries;
  return options;
}

Restored log_of(const std::vector<std::uint64_t>& terms, LogIndex commit, Term term) {
  return {
      .hard_state = {.term = term},
      .log = {.log = entries_of(terms, {1}, {{voters({a, b, c}), {1}}}), .commit_hint = commit}};
}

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

// recover_cluster commits what a server has, also entries that the new leader's log lacks. Terms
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

// Only a faulty leader sends both. The snapshot would replace committed entries.
TEST(InstallSnapshot, KeepsEntriesThatContradictItFromBeingCommitted) {
  Consensus server = test::server({.log = {1, 1, 2, 2, 2}, .term = {3}});
  server.take_effects();
  server.step(t0, install(b, {3}, meta({{3}, {4}})));
  server.step(t0, received(append(b, {3}, {{2}, {5}}, {}, {5}), 2));
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
  server.step(t0, SnapshotInstalled{.id = {1}});
  EXPECT_EQ(server.view().last_log, (LogPosition{{3}, {4}}));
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
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1, 1, 1, 1}, {5}), 2));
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

/// A leader with a snapshot at 5, its log compacted up to 5, and a peer b that has less.
Consensus compacted_leader(std::vector<Sent>& probes) {
  Consensus server{t0, trailing(0), log_of({1, 1, 1, 1, 1, 1}, {5}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {5}})});
  probes = elect(server);
  return server;
}

// Paper §7: a follower that needs compacted entries gets the snapshot, then the later entries.
TEST(SendSnapshot, ReplacesCompactedEntries) {
  std::vector<Sent> probes;
  Consensus server = compacted_leader(probes);
  server.step(late(), rejected(b, probes[0], 2));
  Effects effects = server.take_effects();
  ASSERT_EQ(effects.snapshots_now.size(), 1U);
  EXPECT_EQ(effects.snapshots_now[0].to, b);
  EXPECT_EQ(effects.snapshots_now[0].end_min, LogIndex{5}) << "the log begins at 6";
  EXPECT_EQ(effects.snapshots_now[0].leader_commit, server.view().commit_index);
  const Sent what{.term = {2}, .last = {5}, .generation = effects.snapshots_now[0].generation};
  server.step(late() + 100ms, DeadlineReached{});
  EXPECT_TRUE(server.take_effects().snapshots_now.empty()) << "one at a time, however long";

  server.step(late(), replied(b, InstallSnapshotReply{.term = {2}, .success = true}, what));
  effects = server.take_effects();
  ASSERT_EQ(effects.entries_now.size(), 1U);
  EXPECT_EQ(effects.entries_now[0].prev, (LogPosition{{1}, {5}}));
  EXPECT_EQ(effects.entries_now[0].entries, (IndexRange{{6}, {7}}));
}

// While a follower restores a snapshot, the leader takes the next one. If the log began after that,
// the follower would need it too, and so on for ever.
TEST(SendSnapshot, KeepsTheEntriesThatTheFollowerNeedsAfterIt) {
  std::vector<Sent> probes;
  Consensus server = compacted_leader(probes);
  server.step(late(), rejected(b, probes[0], 2));
  const Effects sent = server.take_effects();
  server.step(late(), acknowledged(c, probes[1]));
  ASSERT_EQ(server.view().commit_index, LogIndex{7});
  server.take_effects();
  server.step(late(), SnapshotTaken{meta({{2}, {7}})});
  EXPECT_EQ(server.take_effects().compact, std::nullopt);

  const Sent what{.term = {2}, .last = {5}, .generation = sent.snapshots_now.at(0).generation};
  server.step(late(), replied(b, InstallSnapshotReply{.term = {2}, .success = true}, what));
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.entries_now.size(), 1U);
  EXPECT_EQ(effects.entries_now[0].entries, (IndexRange{{6}, {7}}));
}

TEST(SendSnapshot, IsNotNeededByAFollowerThatLagsByLessThanASnapshot) {
  std::vector<Sent> probes;
  Consensus server = compacted_leader(probes);
  server.step(late(), acknowledged(b, probes[0]));
  server.step(late(), acknowledged(c, probes[1]));
  for (const std::uint64_t last : {8U, 9U}) {  // b answers no more
    server.step(late(), Proposed{.first = {last}});
    const Effects effects = take_and_persist(server, late());
    server.step(late(), acknowledged(c, carry_out(server, effects.entries_now.back(), late())));
    server.take_effects();
    server.step(late(), SnapshotTaken{meta({{2}, {last}})});
    EXPECT_EQ(server.take_effects().compact, LogIndex{last == 8 ? 7U : 9U});
  }
}

TEST(SendSnapshot, KeepsNoEntriesThatTakeTooMuchOfTheDisk) {
  std::vector<Sent> probes;
  Consensus server = compacted_leader(probes);
  server.step(late(), rejected(b, probes[0], 2));
  server.step(late(), acknowledged(c, probes[1]));
  server.take_effects();
  server.step(late(), SnapshotTaken{.snapshot = meta({{2}, {7}}), .too_old = {6}});
  EXPECT_EQ(server.take_effects().compact, LogIndex{6});
}

TEST(SendSnapshot, IsRepeatedAfterAPauseIfItFails) {
  std::vector<Sent> probes;
  Consensus server = compacted_leader(probes);
  server.step(late(), rejected(b, probes[0], 2));
  Effects effects = server.take_effects();
  Sent what{.term = {2}, .last = {5}, .generation = effects.snapshots_now.at(0).generation};
  server.step(late(), RequestFailed{.to = b, .what = what});
  EXPECT_TRUE(server.take_effects().snapshots_now.empty());
  server.step(late() + 250ms, DeadlineReached{});
  effects = server.take_effects();
  ASSERT_EQ(effects.snapshots_now.size(), 1U);

  what.generation = effects.snapshots_now[0].generation;
  server.step(late() + 250ms, replied(b, InstallSnapshotReply{.term = {2}}, what));
  EXPECT_TRUE(server.take_effects().snapshots_now.empty());
}

TEST(SendSnapshot, WaitsUntilThePeerAnswersHeartbeatsAgain) {
  std::vector<Sent> probes;
  Consensus server = compacted_leader(probes);
  server.step(late(), rejected(b, probes[0], 2));
  const Sent what{
      .term = {2}, .last = {5}, .generation = server.take_effects().snapshots_now.at(0).generation};
  server.step(late(), RequestFailed{.to = b, .what = what});
  const Sent sent_heartbeat{.term = {2}, .kind = SentKind::heartbeat};
  server.step(late(), RequestFailed{.to = b, .what = sent_heartbeat});
  server.step(late() + 250ms, DeadlineReached{});
  EXPECT_TRUE(server.take_effects().snapshots_now.empty());
  const AppendEntriesReply reply{.term = {2}, .success = true};
  server.step(late() + 250ms, replied(b, reply, sent_heartbeat));
  EXPECT_EQ(server.take_effects().snapshots_now.size(), 1U);
}

TEST(SendSnapshot, FollowsWhenTheDriverDoesNotFindTheEntries) {
  Consensus server{t0, trailing(10), log_of({1, 1, 1, 1, 1, 1}, {5}, {1})};
  server.take_effects();
  server.step(t0, SnapshotTaken{meta({{1}, {5}})});
  const Sent probe = elect(server).at(0);
  server.step(late(), rejected(b, probe, 2));
  const SendEntries send = server.take_effects().entries_now.at(0);
  server.step(late(), EntriesUnavailable{.to = b, .generation = send.generation});
  EXPECT_EQ(server.take_effects().snapshots_now.size(), 1U);
}

// After a start the leader may not know the term of the entry before its log, which AppendEntries
// must contain.
TEST(SendSnapshot, ReplacesTheFirstEntryIfTheTermBeforeItIsUnknown) {
  const Restored disk{.hard_state = {.term = {1}},
                      .log = {.log = entries_of({1, 1, 1, 1}, {4}), .commit_hint = {6}},
                      .snapshot = meta({{1}, {6}})};
  Consensus server{t0, trailing(10), disk};
  const Sent probe = elect(server).at(0);
  server.step(late(), rejected(b, probe, 3));
  const Effects effects = server.take_effects();
  EXPECT_TRUE(effects.entries_now.empty());
  ASSERT_EQ(effects.snapshots_now.size(), 1U);
  EXPECT_EQ(effects.snapshots_now[0].to, b);
}

TEST(SendSnapshot, FollowsARefusalOfTheEntryBeforeTheLog) {
  std::vector<Sent> probes;
  Consensus server = compacted_leader(probes);
  server.step(late(), rejected(b, probes[0], 5));
  const SendEntries send = server.take_effects().entries_now.at(0);
  ASSERT_EQ(send.prev.index, LogIndex{5});
  server.step(late(), rejected(b, carry_out(server, send, late()), 5));
  EXPECT_EQ(server.take_effects().snapshots_now.size(), 1U);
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
