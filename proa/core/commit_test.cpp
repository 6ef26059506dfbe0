#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

// Paper §5.3: an entry is committed once the leader has replicated it on a majority of the servers.
TEST(Commit, FollowsAMajority) {
  Consensus server = test::server({.configuration = voters({a, b, c, d, e})});
  const std::vector<Sent> sent = elect(server);
  server.step(t0, acknowledged(b, sent[0]));
  EXPECT_EQ(server.view().commit_index, LogIndex{1});
  server.step(t0, acknowledged(c, sent[1]));
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
  EXPECT_EQ(server.take_effects().apply, (IndexRange{{2}, {2}}));
}

// Paper §5.4.2, Figure 8: entries of earlier terms are never committed by counting replicas.
TEST(Commit, CountsNoEntryOfAnEarlierTerm) {
  Consensus server = test::server({.log = {1, 1, 1}});
  elect(server);
  // b has the old entries and not the no-op, which is entry 4 of term 2.
  server.step(t0, acknowledged(b, Sent{.term = {2}, .last = {3}, .generation = {1}}));
  EXPECT_EQ(server.view().commit_index, LogIndex{1});
  server.step(t0, acknowledged(b, Sent{.term = {2}, .last = {4}, .generation = {1}}));
  EXPECT_EQ(server.view().commit_index, LogIndex{4}) << "and all before it";
}

// Thesis §10.2.1: the leader may write in parallel with its followers. It counts itself when its
// own write is durable.
TEST(Commit, CountsTheLeaderOnceItsOwnWriteIsDurable) {
  Consensus server = test::server({});
  const std::vector<Sent> sent = elect(server);
  server.step(t0, acknowledged(b, sent[0]));
  server.step(t0, Proposed{.first = {1}});
  const Effects effects = server.take_effects();
  const Sent to_b = carry_out(server, effects.entries_now.at(0));
  server.step(t0, acknowledged(b, to_b));
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
}

TEST(Commit, OfASingleServerWaitsForItsDisk) {
  Consensus server = test::server({.configuration = voters({a})});
  elect(server);
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
  server.step(t0, Proposed{.first = {1}, .count = 3});
  const Effects effects = server.take_effects();
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.view().commit_index, LogIndex{5});
}

TEST(Commit, CountsNoNonvoters) {
  Configuration configuration = voters({a, b, c});
  configuration.servers.push_back(nonvoter(d));
  configuration.servers.push_back(nonvoter(e));
  Consensus server = test::server({.configuration = configuration});
  const std::vector<Sent> sent = elect(server);
  ASSERT_EQ(sent.size(), 4U) << "they are replicated to";
  server.step(t0, acknowledged(d, sent[2]));
  server.step(t0, acknowledged(e, sent[3]));
  EXPECT_EQ(server.view().commit_index, LogIndex{1});
}

TEST(Commit, IndexIsStoredAsAHintWithEachWrite) {
  Consensus server = test::server({});
  server.step(t0, acknowledged(b, elect(server)[0]));
  server.step(t0, Proposed{.first = {1}});
  EXPECT_EQ(server.take_effects().write->commit_hint, LogIndex{2});
}

/// A leader that applies before its sync. Its followers commit entry 3, which `input` appends.
Consensus leader_with_slow_disk(const Input& input) {
  Consensus server = test::server({.apply_before_sync = true});
  const std::vector<Sent> sent = elect(server);
  server.step(late(), acknowledged(b, sent[0]));
  server.step(late(), acknowledged(c, sent[1]));
  server.step(late(), ReadRequested{.id = {7}});
  server.step(late(), input);
  for (const SendEntries& entries : server.take_effects().entries_now)
    server.step(late(), acknowledged(entries.to, carry_out(server, entries, late())));
  EXPECT_EQ(server.view().durable_index, LogIndex{2});
  return server;
}

TEST(ApplyBeforeSync, NeedsOnlyTheDisksOfAMajorityAlsoAfterARead) {
  Consensus server = leader_with_slow_disk(Proposed{.first = {8}});
  EXPECT_EQ(server.take_effects().apply, (IndexRange{{3}, {3}}));
}

TEST(ApplyBeforeSync, IsNotForAChangeOfTheMembers) {
  Consensus server = leader_with_slow_disk(ChangeRequested{
      .id = {8}, .kind = ChangeKind::add_nonvoter, .server = {.id = d, .address = {"d"}}});
  EXPECT_FALSE(server.take_effects().apply);
}

TEST(ApplyBeforeSync, IsOnlyForALeaderWhoseFollowersAreAMajority) {
  for (const Configuration& members : {voters({a, b}), voters({a, b, c})}) {
    Consensus server = test::server({.configuration = members, .apply_before_sync = true});
    EXPECT_FALSE(server.applies_before_sync());
    elect(server);
    EXPECT_EQ(server.applies_before_sync(), members.servers.size() == 3);
  }
}

TEST(ApplyBeforeSync, KeepsAFormerLeaderFromAnInstallUntilItsLogHasTheEntries) {
  Consensus server = leader_with_slow_disk(Proposed{.first = {8}});
  server.take_effects();
  const Input install = received(InstallSnapshotRequest{
      .term = {3},
      .leader = sender(b),
      .snapshot = {.last = {{3}, {9}}, .configuration = server.view().latest_configuration}});
  server.step(late(), install);
  EXPECT_FALSE(take_and_persist(server, late()).install);
  server.step(late(), install);
  EXPECT_TRUE(server.take_effects().install);
}

}  // namespace
}  // namespace proa::core::test
