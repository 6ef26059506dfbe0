#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

constexpr ClusterId kOurs{7};

Consensus new_server(ClusterId new_cluster = {}) {
  Options options = options_for({});
  options.new_cluster = new_cluster;
  return Consensus{t0, options, {}};
}

AppendEntriesInfo from_cluster(ClusterId cluster, AppendEntriesInfo request) {
  request.cluster = cluster;
  return request;
}

AppendEntriesInfo first_entry() {
  AppendEntriesInfo request = append(b, {1}, {}, {1}, {1});
  request.entries.configurations = {{voters({a, b, c}), {1}}};
  return request;
}

// The identity must be durable before the leader counts the entries: after a crash the server could
// otherwise join another cluster with them.
TEST(Cluster, IsTakenOverWithTheFirstEntries) {
  Consensus server = new_server();
  server.step(t0, received(from_cluster(kOurs, heartbeat(b, {1}))));
  take_and_persist(server);
  EXPECT_EQ(server.cluster(), ClusterId{}) << "a heartbeat does not count";

  server.step(t0, received(from_cluster(kOurs, first_entry())));
  const Effects effects = server.take_effects();
  ASSERT_TRUE(effects.write && effects.write->hard_state);
  EXPECT_EQ(effects.write->hard_state->cluster, kOurs);
  EXPECT_TRUE(effects.send_now.empty()) << "not before the identity is durable";
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.take_effects().send_now.size(), 1U);
}

TEST(Cluster, IsTakenOverWithASnapshot) {
  Consensus server = new_server();
  const SnapshotMeta snapshot{.last = {{1}, {9}}, .configuration = {voters({a, b, c}), {1}}};
  server.step(
      t0,
      received(InstallSnapshotRequest{
          .term = {1}, .leader = sender(b), .snapshot = snapshot, .header = {.cluster = kOurs}}));
  server.take_effects();
  server.step(t0, SnapshotInstalled{.id = {1}});
  EXPECT_EQ(server.cluster(), kOurs);
}

// The snapshot became durable, and the server crashed before its hard state did.
TEST(Cluster, IsKnownToAServerThatHasOnlyASnapshotOfIt) {
  const SnapshotMeta sent{.last = {{1}, {9}}, .configuration = {voters({a}), {1}}};
  const SnapshotMeta snapshot = stored_snapshot(
      {.term = {5}, .leader = sender(b), .snapshot = sent, .header = {.cluster = kOurs}});
  Consensus server{t0, options_for({}), {.hard_state = {.term = {5}}, .snapshot = snapshot}};
  EXPECT_EQ(server.cluster(), kOurs);
  const Effects effects = server.take_effects();
  ASSERT_TRUE(effects.write && effects.write->hard_state);
  EXPECT_EQ(effects.write->hard_state->cluster, kOurs);
  EXPECT_EQ(effects.write->hard_state->catch_up_to, LogIndex{10});
  server.step(late(), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower) << "it is alone only in an old configuration";
}

// Its leader took the snapshot itself and has changed the configuration since.
TEST(Cluster, IsNotLedWithTheConfigurationOfASnapshotThatTheLeaderTookEarlierInItsTerm) {
  const SnapshotMeta snapshot{.last = {{5}, {9}}, .configuration = {voters({a}), {1}}};
  Consensus server = new_server();
  server.step(t0,
              received(InstallSnapshotRequest{
                  .term = {5}, .leader = sender(b), .snapshot = snapshot, .leader_commit = {12}}));
  server.take_effects();
  server.step(t0, SnapshotInstalled{.id = {1}});
  server.step(late(), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower);
  EXPECT_EQ(server.view().catch_up_to, LogIndex{12});
}

// After damage to that leader, no other server may have these entries.
TEST(Cluster, MayBeLedByAMemberThatHasJustGotASnapshotOfAnEarlierTerm) {
  const SnapshotMeta snapshot{.last = {{1}, {9}}, .configuration = {voters({a, b, c}), {1}}};
  Consensus server{t0,
                   options_for({}),
                   {.hard_state = {.term = {1}},
                    .log = {.log = entries_of({1, 1}, {1}, {{voters({a, b, c}), {1}}})}}};
  server.step(
      t0, received(InstallSnapshotRequest{.term = {5}, .leader = sender(b), .snapshot = snapshot}));
  server.take_effects();
  server.step(t0, SnapshotInstalled{.id = {1}});
  take_and_persist(server);
  server.step(late(), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::candidate);
}

// Its log may belong to another cluster than the sender.
TEST(Cluster, IsNotTakenOverByAServerWithEntries) {
  Consensus server = test::server({});
  server.step(t0, received(from_cluster(kOurs, append(b, {1}, {{1}, {1}}, {1}))));
  EXPECT_EQ(server.view().last_log, (LogPosition{{1}, {2}}));
  EXPECT_EQ(server.cluster(), ClusterId{});
}

TEST(Cluster, IsThatOfTheLeaderWhoseEntriesAServerCommits) {
  Consensus server = test::server({});
  server.step(t0, received(from_cluster(kOurs, append(b, {1}, {{1}, {1}}, {1}, {2}))));
  EXPECT_EQ(server.cluster(), kOurs);
}

// ---- A cluster that was founded without an identity ----

Consensus leader_without_cluster(std::vector<Sent>& sent) {
  Options options = options_for({});
  options.new_cluster = kOurs;
  StoredState stored{.hard_state = {.term = {1}}};
  stored.log.log = entries_of({1}, {1}, {{voters({a, b, c}), {1}}});
  Consensus leader{t0, options, stored};
  sent = elect(leader);
  return leader;
}

void accept(Consensus& leader, const ServerId& from, const Sent& what,
            std::optional<ClusterId> cluster) {
  leader.step(late(),
              replied(from,
                      AppendEntriesReply{
                          .term = what.term, .success = true, .header = {.cluster = cluster}},
                      what));
}

TEST(Cluster, IsNamedOnceAllServersHaveRepliedThatTheyKnowNone) {
  std::vector<Sent> sent;
  Consensus leader = leader_without_cluster(sent);
  accept(leader, b, sent.at(0), ClusterId{});
  EXPECT_TRUE(leader.take_effects().appended.empty()) << "c has not replied";
  accept(leader, c, sent.at(1), ClusterId{});
  const Effects effects = leader.take_effects();
  ASSERT_EQ(effects.appended.size(), 1U);
  EXPECT_EQ(std::get<OwnEntries>(effects.appended[0]).cluster, kOurs);
  EXPECT_EQ(leader.cluster(), ClusterId{}) << "not before the entry is committed";
  leader.step(late(), Persisted{effects.write->ticket});
  ASSERT_FALSE(effects.entries_now.empty());
  accept(leader, effects.entries_now[0].to, carry_out(leader, effects.entries_now[0], late()),
         ClusterId{});
  EXPECT_EQ(leader.cluster(), kOurs);
}

// A server of hashicorp/raft or of an earlier release could remove the entry with the identity from
// its log without keeping the identity.
TEST(Cluster, IsNotNamedWhileAServerIsOlderOrKnowsAnIdentity) {
  for (const std::optional<ClusterId>& other :
       {std::optional<ClusterId>{}, std::optional{ClusterId{8}}}) {
    std::vector<Sent> sent;
    Consensus leader = leader_without_cluster(sent);
    accept(leader, b, sent.at(0), ClusterId{});
    accept(leader, c, sent.at(1), other);
    EXPECT_TRUE(leader.take_effects().appended.empty());
  }
}

// A snapshot could cover the entry, and then no other place would have the identity.
TEST(Cluster, OfACommittedEntryIsDurableBeforeTheEntryIsApplied) {
  Consensus server = test::server({});
  server.take_effects();
  AppendEntriesInfo request = append(b, {1}, {{1}, {1}}, {1}, {2});
  request.entries.cluster = ClusterAt{.cluster = kOurs, .index = {2}};
  server.step(t0, received(request));
  const Effects effects = server.take_effects();
  ASSERT_TRUE(effects.write && effects.write->hard_state);
  EXPECT_EQ(effects.write->hard_state->cluster, kOurs);
  EXPECT_FALSE(effects.apply);
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.take_effects().apply, (IndexRange{{2}, {2}}));
}

TEST(Cluster, OfATruncatedEntryIsForgotten) {
  Consensus server = test::server({.term = {2}});
  AppendEntriesInfo request = append(b, {2}, {{1}, {1}}, {2});
  request.entries.cluster = ClusterAt{.cluster = kOurs, .index = {2}};
  server.step(t0, received(request));
  server.step(t0, received(append(c, {3}, {{1}, {1}}, {3}, {2})));
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
  EXPECT_EQ(server.cluster(), ClusterId{});
}

// ---- A server that gets the log of its cluster ----

// The server was wiped and added again. Its first entries say that it is the only voter.
TEST(CatchUp, PreventsCampaignsAlsoAfterARestart) {
  Consensus server = new_server();
  AppendEntriesInfo request = append(b, {5}, {}, {1, 1, 1}, {5});
  request.entries.configurations = {{voters({a}), {1}}};
  server.step(t0, received(request));
  const Effects effects = take_and_persist(server);
  ASSERT_TRUE(effects.write && effects.write->hard_state);
  EXPECT_EQ(effects.write->hard_state->catch_up_to, LogIndex{5});
  server.step(late(), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower);

  StoredState stored{.hard_state = *effects.write->hard_state};
  stored.log.log = request.entries;
  Consensus again{t0, options_for({}), stored};
  again.step(late(), DeadlineReached{});
  EXPECT_EQ(again.view().role, Role::follower);

  AppendEntriesInfo rest = append(b, {5}, {{1}, {3}}, {1, 5}, {5});
  rest.entries.configurations = {{voters({a, b}), {4}}};
  again.step(late(), received(rest));
  take_and_persist(again, late());
  again.step(late(late()), DeadlineReached{});
  EXPECT_EQ(again.view().role, Role::candidate);
}

TEST(CatchUp, EndsWithTheFirstEntryAfterASnapshot) {
  Consensus server = new_server();
  const SnapshotMeta snapshot{.last = {{1}, {9}}, .configuration = {voters({a}), {1}}};
  server.step(
      t0, received(InstallSnapshotRequest{.term = {5}, .leader = sender(b), .snapshot = snapshot}));
  server.take_effects();
  server.step(t0, SnapshotInstalled{.id = {1}});
  take_and_persist(server);
  server.step(late(), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower);
  server.step(late(), received(append(b, {5}, {{1}, {9}}, {5}, {10})));
  take_and_persist(server, late());
  server.step(late(late()), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::candidate);
}

}  // namespace
}  // namespace proa::core::test
