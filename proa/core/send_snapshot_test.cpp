#include "proa/core/snapshot_support_test.hpp"

namespace proa::core::test {
namespace {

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

}  // namespace
}  // namespace proa::core::test
