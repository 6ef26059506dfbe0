#include "proa/core/membership.hpp"

#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

Server with(Suffrage suffrage, const ServerId& id, const char* address) {
  return {.suffrage = suffrage, .id = id, .address = {address}};
}

/// Without the check for a majority, which majority_check_test.cpp tests.
ChangeRequested change(ChangeKind kind, const ServerId& id, const char* address = "new:1") {
  return {.id = {7}, .kind = kind, .server = with(Suffrage::voter, id, address), .is_forced = true};
}

/// Returns server b after the change, if it was a member with this suffrage.
std::optional<Server> changed(std::optional<Suffrage> suffrage, ChangeKind kind) {
  ConfigurationAt current{.configuration = voters({a}), .index = {5}};
  if (suffrage) current.configuration.servers.push_back(with(*suffrage, b, "old:1"));
  const Result<Configuration> result = change_of(current, change(kind, b));
  EXPECT_TRUE(result);
  const Server* found = result->find(b);
  return found == nullptr ? std::nullopt : std::optional<Server>{*found};
}

// Every combination of change and suffrage, as in hashicorp/raft's nextConfiguration.
TEST(ChangeOf, ChangesSuffrageAndAddressAsHashicorpRaftDoes) {
  constexpr auto kVoter = Suffrage::voter;
  constexpr auto kNonvoter = Suffrage::nonvoter;
  constexpr auto kStaging = Suffrage::staging;
  using Kind = ChangeKind;
  EXPECT_EQ(changed({}, Kind::add_voter), with(kVoter, b, "new:1"));
  EXPECT_EQ(changed(kVoter, Kind::add_voter), with(kVoter, b, "new:1"));
  EXPECT_EQ(changed(kNonvoter, Kind::add_voter), with(kVoter, b, "new:1"));
  EXPECT_EQ(changed(kStaging, Kind::add_voter), with(kVoter, b, "new:1"));

  EXPECT_EQ(changed({}, Kind::add_nonvoter), with(kNonvoter, b, "new:1"));
  EXPECT_EQ(changed(kVoter, Kind::add_nonvoter), with(kVoter, b, "new:1"));
  EXPECT_EQ(changed(kNonvoter, Kind::add_nonvoter), with(kNonvoter, b, "new:1"));
  EXPECT_EQ(changed(kStaging, Kind::add_nonvoter), with(kStaging, b, "new:1"));

  EXPECT_EQ(changed({}, Kind::demote_voter), std::nullopt);
  EXPECT_EQ(changed(kVoter, Kind::demote_voter), with(kNonvoter, b, "old:1"));
  EXPECT_EQ(changed(kNonvoter, Kind::demote_voter), with(kNonvoter, b, "old:1"));
  EXPECT_EQ(changed(kStaging, Kind::demote_voter), with(kNonvoter, b, "old:1"));

  for (const auto suffrage : {kVoter, kNonvoter, kStaging}) {
    EXPECT_EQ(changed(suffrage, Kind::remove_server), std::nullopt);
  }
  EXPECT_EQ(changed({}, Kind::remove_server), std::nullopt);
}

TEST(ChangeOf, RefusesAnInvalidResult) {
  const ConfigurationAt current{.configuration = voters({a}), .index = {5}};
  EXPECT_EQ(change_of(current, change(ChangeKind::remove_server, a)).error().code,
            Errc::invalid_config)
      << "no voter is left";
  EXPECT_EQ(change_of(current, change(ChangeKind::add_voter, b, "a:1")).error().code,
            Errc::invalid_config)
      << "an address twice";
  EXPECT_EQ(change_of(current, change(ChangeKind::add_voter, {}, "b:1")).error().code,
            Errc::invalid_config);
}

TEST(ChangeOf, RefusesAChangeBasedOnAnOldConfiguration) {
  const ConfigurationAt current{.configuration = voters({a}), .index = {5}};
  ChangeRequested request = change(ChangeKind::add_voter, b);
  request.based_on = {4};
  EXPECT_EQ(change_of(current, request).error().code, Errc::configuration_changed);
  request.based_on = {5};
  EXPECT_TRUE(change_of(current, request));
}

// Paper §6: a server uses a configuration from the moment it is in its log.
TEST(Membership, AChangeIsUsedOnceAppended) {
  Configuration before = voters({a, b, c});
  before.servers.push_back(nonvoter(d));
  Consensus server = leader_of_members(before);
  server.step(late(), change(ChangeKind::add_voter, d, "d:1"));
  const Effects effects = server.take_effects();
  Configuration expected = voters({a, b, c, d});
  ASSERT_EQ(effects.appended.size(), 1U);
  const auto& own = std::get<OwnEntries>(effects.appended[0]);
  EXPECT_EQ(own.kind, EntryKind::configuration);
  EXPECT_EQ(own.first_proposal, ProposalId{7});
  EXPECT_EQ(*own.configuration, expected);
  EXPECT_EQ(server.view().latest_configuration,
            (ConfigurationAt{.configuration = expected, .index = {3}}));
  EXPECT_EQ(server.view().committed_configuration.index, LogIndex{1});
  EXPECT_EQ(effects.entries_now.size(), 3U);

  // Of four voters three make a majority.
  server.step(late(), Persisted{effects.write->ticket});
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now[0], late())));
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
  server.step(late(), acknowledged(c, carry_out(server, effects.entries_now[1], late())));
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
  EXPECT_EQ(server.view().committed_configuration.index, LogIndex{3});
}

// Thesis §4.2.1: until then the cluster commits without it.
TEST(Membership, ANewVoterCountsOnceItHasCaughtUp) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::add_voter, d, "d:1"));
  const Effects first = server.take_effects();
  const auto suffrage_of_d = [&server] {
    return server.view().latest_configuration.configuration.find(d)->suffrage;
  };
  EXPECT_EQ(suffrage_of_d(), Suffrage::nonvoter);
  server.step(late(), Persisted{first.write->ticket});
  std::map<ServerId, Sent> sent;
  for (const SendEntries& send : first.entries_now)
    sent[send.to] = carry_out(server, send, late());
  server.step(late(), acknowledged(b, sent[b]));
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
  EXPECT_TRUE(server.take_effects().complete.empty()) << "the caller waits";

  server.step(late(), acknowledged(d, sent[d]));
  EXPECT_EQ(suffrage_of_d(), Suffrage::voter);
  const Effects second = server.take_effects();
  ASSERT_EQ(second.appended.size(), 1U);
  EXPECT_EQ(std::get<OwnEntries>(second.appended[0]).first_proposal, ProposalId{7});
}

// Thesis §4.2.1. The leader takes 5000 commands during each round trip to d.
TEST(Membership, ANewVoterThatLagsUnderLoadCountsAfterARoundWithinAnElectionTimeout) {
  Consensus server = leader_of_members(voters({a}));
  Instant now = late();
  server.step(now, change(ChangeKind::add_voter, d, "d:1"));
  for (const Duration round_trip : {1500ms, 1500ms, 1500ms, 100ms, 100ms}) {
    EXPECT_FALSE(server.view().latest_configuration.configuration.has_vote(d));
    const Effects effects = server.take_effects();
    const Sent sent = carry_out(server, effects.entries_now.at(0), now);
    server.step(now, Persisted{effects.write->ticket});
    server.step(now, Proposed{.first = {100}, .count = 5000});
    now = now + round_trip;
    server.step(now, acknowledged(d, sent));
    if (server.view().latest_configuration.configuration.has_vote(d)) break;
  }
  EXPECT_TRUE(server.view().latest_configuration.configuration.has_vote(d));
  EXPECT_GT(now, late() + 4500ms);
}

TEST(Membership, ANonvoterThatMovesGetsNoVoteBeforeItAnswersAtItsNewAddress) {
  Configuration before = voters({a});
  before.servers.push_back(nonvoter(d));
  Consensus server = leader_of_members(before);
  server.step(late(), change(ChangeKind::add_voter, d, "elsewhere:1"));
  const Configuration& latest = server.view().latest_configuration.configuration;
  EXPECT_EQ(latest.find(d)->address.value, "elsewhere:1");
  EXPECT_FALSE(latest.has_vote(d));
  const std::vector<SendEntries> sends = take_and_persist(server, late()).entries_now;
  EXPECT_EQ(server.view().commit_index, LogIndex{3});

  ASSERT_EQ(sends.size(), 1U);
  server.step(late(), acknowledged(d, carry_out(server, sends[0], late())));
  EXPECT_TRUE(server.view().latest_configuration.configuration.has_vote(d));
}

// The removal waits for the entry that adds the nonvoter, which catches up meanwhile.
TEST(Membership, ANewVoterDoesNotComeBackAfterItsRemoval) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::add_voter, d, "d:1"));
  server.step(late(), change(ChangeKind::remove_server, d));
  for (int round = 0; round < 5; ++round) {
    std::vector<SendEntries> sends = take_and_persist(server, late()).entries_now;
    std::ranges::sort(sends, std::greater{}, &SendEntries::to);  // d answers first
    for (const SendEntries& send : sends)
      server.step(late(), acknowledged(send.to, carry_out(server, send, late())));
  }
  EXPECT_EQ(server.view().committed_configuration, server.view().latest_configuration);
  EXPECT_FALSE(server.view().latest_configuration.configuration.is_member(d));
}

// The algorithm of thesis §4.1 lets a new leader change the configuration at once, which is unsafe.
// Its correction requires a committed entry of the leader's own term.
TEST(Membership, NoChangeBeginsBeforeACommitOfTheTerm) {
  Consensus server = test::server({});
  const std::vector<Sent> sent = elect(server);
  server.step(late(), change(ChangeKind::add_voter, d, "d:1"));
  EXPECT_TRUE(server.take_effects().appended.empty());
  server.step(late(), acknowledged(b, sent[0]));
  EXPECT_EQ(server.take_effects().appended.size(), 1U);
}

// Thesis §4.1: one change at a time.
TEST(Membership, ASecondChangeWaitsForTheFirst) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::remove_server, c));
  server.step(late(), change(ChangeKind::add_nonvoter, d, "d:1"));
  const Effects effects = server.take_effects();
  EXPECT_EQ(effects.appended.size(), 1U);
  server.step(late(), Persisted{effects.write->ticket});
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now.at(0), late())));
  const Effects next = server.take_effects();
  ASSERT_EQ(next.appended.size(), 1U);
  EXPECT_EQ(server.view().latest_configuration.configuration.find(d)->suffrage, Suffrage::nonvoter);
  EXPECT_FALSE(server.view().latest_configuration.configuration.is_member(c));
}

TEST(Membership, TheNumberOfWaitingChangesIsLimited) {
  Consensus server = leader_of_members();
  for (std::size_t i = 0; i < kWaitingChangesMax + 2; ++i) {
    server.step(late(), change(ChangeKind::add_nonvoter, d, "d:1"));
  }
  const std::vector<Completion> refused = server.take_effects().complete;
  ASSERT_EQ(refused.size(), 1U) << "one is under way, the others wait";
  EXPECT_EQ(refused[0].error->code, Errc::busy);
}

TEST(Membership, WaitingChangesFailWhenLeadershipIsLost) {
  Consensus server = test::server({});
  elect(server);
  server.step(late(), change(ChangeKind::add_voter, d, "d:1"));
  server.step(late(), received(heartbeat(b, {9})));
  const std::vector<Completion> ended = server.take_effects().complete;
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_EQ(ended[0].error->code, Errc::leadership_lost);
  EXPECT_EQ(ended[0].error->outcome, Outcome::not_executed);
}

// Its vote waits for the commit of the entry that adds it, which the next leader may have.
TEST(Membership, ANewVoterThatHasCaughtUpMayStayANonvoterWhenLeadershipIsLost) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::add_voter, d, "d:1"));
  for (const SendEntries& send : take_and_persist(server, late()).entries_now) {
    const Sent sent = carry_out(server, send, late());
    if (send.to == d) server.step(late(), acknowledged(d, sent));
  }
  server.step(late(), received(heartbeat(b, {9})));
  const std::vector<Completion> ended = server.take_effects().complete;
  ASSERT_EQ(ended.size(), 1U);
  EXPECT_EQ(ended[0].error->code, Errc::leadership_lost);
  EXPECT_EQ(ended[0].error->outcome, Outcome::unknown);
}

/// `a` of a, b, c, with its own removal or demotion as entry 2.
Consensus with_change_of_itself(const Configuration& changed, LogIndex commit_hint) {
  const Start start{};
  Restored restored{.hard_state = {.term = {1}}, .log = {.commit_hint = commit_hint}};
  restored.log.log = entries_of({1, 1}, {1},
                                {{.configuration = voters({a, b, c}), .index = {1}},
                                 {.configuration = changed, .index = {2}}});
  return Consensus{t0, options_for(start), restored};
}

// Thesis §4.2.2: it may be the only server with that entry. It does not count its own vote.
TEST(Membership, AServerMayCampaignUntilItsRemovalIsCommitted) {
  Configuration demoted = voters({b, c});
  demoted.servers.push_back(nonvoter(a));
  for (const Configuration& changed : {voters({b, c}), demoted}) {
    Consensus server = with_change_of_itself(changed, {1});
    server.step(late(), DeadlineReached{});
    take_and_persist(server, late());
    const Sent asked{.term = {2}, .kind = SentKind::vote};
    const RequestVoteReply granted{.term = {2}, .granted = true};
    server.step(late(), replied(b, granted, asked));
    EXPECT_EQ(server.view().role, Role::candidate) << "b alone is no majority of b and c";
    server.step(late(), replied(c, granted, asked));
    ASSERT_EQ(server.view().role, Role::leader);

    const Effects effects = take_and_persist(server, late());
    for (const SendEntries& send : effects.entries_now)
      server.step(late(), acknowledged(send.to, carry_out(server, send, late())));
    EXPECT_EQ(server.view().commit_index, LogIndex{3});
    EXPECT_EQ(server.view().role, Role::follower);
  }
  Consensus server = with_change_of_itself(demoted, {2});
  server.step(late(), DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower) << "it is committed";
}

// Paper §6: a leader that is not in the new configuration leads, without counting itself, until the
// configuration is committed.
TEST(Membership, ARemovedLeaderStepsDownOnceItsRemovalIsCommitted) {
  for (const ChangeKind kind : {ChangeKind::remove_server, ChangeKind::demote_voter}) {
    Consensus server = leader_of_members();
    server.step(late(), change(kind, a));
    const Effects effects = server.take_effects();
    server.step(late(), Persisted{effects.write->ticket});
    server.step(late(), acknowledged(b, carry_out(server, effects.entries_now.at(0), late())));
    EXPECT_EQ(server.view().role, Role::leader) << "two of the two others are needed";
    server.step(late(), Proposed{.first = {9}});
    EXPECT_EQ(server.view().last_log.index, LogIndex{3}) << "it takes no more commands";
    server.step(late(), acknowledged(c, carry_out(server, effects.entries_now.at(1), late())));
    EXPECT_EQ(server.view().role, Role::follower);
    EXPECT_EQ(server.view().commit_index, LogIndex{3});
    const Effects last = server.take_effects();
    EXPECT_EQ(last.removed, kind == ChangeKind::remove_server);
    EXPECT_TRUE(last.lost_leadership);
    ASSERT_EQ(last.send_now.size(), 1U);
    EXPECT_TRUE(
        std::holds_alternative<TimeoutNowRequest>(std::get<SendRequest>(last.send_now[0]).message));
    server.step(late(late()), DeadlineReached{});
    EXPECT_EQ(server.view().role, Role::follower) << "and never campaigns";
  }
}

TEST(Membership, ARemovedLeaderTellsOnlyTheTargetOfItsTransferToCampaign) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::remove_server, a));
  server.step(late(), TransferRequested{.id = {9}, .to = c});
  const Effects effects = server.take_effects();
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now.at(0), late())));
  server.step(late(), acknowledged(c, carry_out(server, effects.entries_now.at(1), late())));
  const Effects last = server.take_effects();
  ASSERT_EQ(last.send_now.size(), 1U);
  EXPECT_EQ(std::get<SendRequest>(last.send_now[0]).to, c);
}

TEST(Membership, ARemovedServerGetsTheEntryAndItsCommitIndex) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::remove_server, c));
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.entries_now.size(), 2U);
  EXPECT_EQ(effects.entries_now[1].to, c);
  const Sent to_b = carry_out(server, effects.entries_now[0], late());
  server.step(late(), acknowledged(c, carry_out(server, effects.entries_now[1], late())));
  server.step(late(), Persisted{effects.write->ticket});
  EXPECT_EQ(server.view().commit_index, LogIndex{2}) << "it counts no more";
  server.step(late(), acknowledged(b, to_b));
  const Effects last = server.take_effects();
  ASSERT_EQ(last.entries_now.size(), 1U);
  EXPECT_EQ(last.entries_now[0].to, c);
  EXPECT_EQ(last.entries_now[0].commit, LogIndex{3});
  carry_out(server, last.entries_now[0], late());
  server.step(late(), Proposed{.first = {9}});
  for (const SendEntries& send : server.take_effects().entries_now)
    EXPECT_NE(send.to, c);
}

// It may have lost the entries that it acknowledged before.
TEST(Membership, AServerThatIsAddedAgainStartsWithoutAcknowledgedEntries) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::remove_server, c));
  Effects effects = server.take_effects();
  const Sent old = carry_out(server, effects.entries_now[1], late());
  server.step(late(), Persisted{effects.write->ticket});
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now[0], late())));
  server.take_effects();
  server.step(late(), change(ChangeKind::add_voter, c, "c:1"));
  effects = server.take_effects();
  server.step(late(), Persisted{effects.write->ticket});
  server.step(late(), acknowledged(c, old));  // from before it was removed
  server.step(late(), acknowledged(c, {.term = {2}, .last = {4}, .generation = old.generation}));
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
  EXPECT_FALSE(server.view().latest_configuration.configuration.has_vote(c));
}

// The addition begins in the step that commits the removal, when the old Progress still exists.
TEST(Membership, AServerThatIsAddedAgainAtOnceCatchesUpAgain) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::remove_server, c));
  server.step(late(), change(ChangeKind::add_voter, c, "c:1"));
  Effects effects = server.take_effects();
  server.step(late(), Persisted{effects.write->ticket});
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now.at(0), late())));
  effects = server.take_effects();
  server.step(late(), Persisted{effects.write->ticket});
  EXPECT_FALSE(server.view().latest_configuration.configuration.has_vote(c));
  for (const SendEntries& send : effects.entries_now)
    server.step(late(), acknowledged(send.to, carry_out(server, send, late())));
  EXPECT_EQ(server.view().commit_index, LogIndex{4});
  EXPECT_TRUE(server.view().latest_configuration.configuration.has_vote(c));
}

TEST(Membership, AFormerLeaderRollsBackAnUncommittedChange) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::remove_server, c));
  take_and_persist(server, late());
  EXPECT_EQ(server.view().latest_configuration.index, LogIndex{3});
  server.step(late(), received(append(b, {5}, {{2}, {2}}, {5})));
  EXPECT_EQ(server.view().latest_configuration,
            (ConfigurationAt{.configuration = voters({a, b, c}), .index = {1}}));
}

TEST(Membership, ARemovedLeaderStaysWhenAnEarlierEntryIsCommitted) {
  Consensus server = leader_of_members();
  server.step(late(), Proposed{.first = {8}});
  const Effects before = server.take_effects();
  server.step(late(), change(ChangeKind::remove_server, a));
  server.step(late(), Persisted{before.write->ticket});
  for (const SendEntries& send : before.entries_now)
    server.step(late(), acknowledged(send.to, carry_out(server, send, late())));
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
  EXPECT_EQ(server.view().role, Role::leader);
}

// The target would get more entries to catch up with (thesis §3.10).
TEST(Membership, AWaitingChangeDoesNotBeginDuringATransfer) {
  Consensus server = leader_of_members();
  server.step(late(), change(ChangeKind::add_nonvoter, d, "d:1"));
  server.step(late(), change(ChangeKind::add_nonvoter, e, "e:1"));
  const Effects effects = server.take_effects();
  server.step(late(), TransferRequested{.id = {9}, .to = c});
  server.step(late(), Persisted{effects.write->ticket});
  server.step(late(), acknowledged(b, carry_out(server, effects.entries_now.at(0), late())));
  EXPECT_EQ(server.view().committed_configuration.index, LogIndex{3});
  EXPECT_TRUE(server.take_effects().appended.empty());
}

TEST(Membership, AChangeDoesNotBeginWhileASnapshotIsRestored) {
  Consensus server = leader_of_members();
  server.step(late(), RestoreRequested{.id = {9}, .snapshot_last = {100}});
  server.step(late(), change(ChangeKind::add_nonvoter, d, "d:1"));
  EXPECT_TRUE(server.take_effects().appended.empty());
  server.step(late(), RestoreEnded{.id = {9}, .error = Error{.code = Errc::io_error}});
  EXPECT_EQ(server.take_effects().appended.size(), 1U);
}

}  // namespace
}  // namespace proa::core::test
