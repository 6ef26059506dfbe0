// Votes and elections of servers whose disks are damaged.
#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

constexpr LogPosition kKeptEnd{.term = {1}, .index = {2}};
constexpr LogPosition kLostEnd{.term = {1}, .index = {4}};

/// `a` with two entries. It had, or may have had, two more.
Consensus after_loss(Doubt loss, const Configuration& members = voters({a, b, c}),
                     LogIndex up_to = kLostEnd.index) {
  Restored disk{.hard_state = {.term = {1}},
                .log = {.log = entries_of({1, 1}, {1}, {{members, {1}}})}};
  if (loss == Doubt::last_write) disk.log.torn_up_to = up_to;
  if (loss == Doubt::damaged) disk.log.rot_cut = LogPosition{.term = {1}, .index = up_to};
  Consensus server{t0, options_for({}), disk};
  take_and_persist(server);
  return server;
}

RequestVoteReply vote_for(Consensus& voter, const ServerId& id, LogPosition last_log,
                          bool counts_doubts = true) {
  voter.step(t0, received(RequestVoteRequest{.term = {2},
                                             .candidate = candidate(id),
                                             .last_log = last_log,
                                             .counts_doubts = counts_doubts}));
  return std::get<RequestVoteReply>(std::get<Answer>(take_and_persist(voter).send_now.at(0)).reply);
}

bool wins_with(Consensus server, const std::vector<Doubt>& votes) {
  server.step(late(), DeadlineReached{});
  take_and_persist(server, late());
  const std::array peers{b, c, d, e};
  for (std::size_t at = 0; at < votes.size(); ++at) {
    const RequestVoteReply reply{
        .term = {2}, .granted = votes[at] == Doubt::none, .doubt = votes[at]};
    server.step(late(), replied(peers.at(at), reply, {.term = {2}, .kind = SentKind::vote}));
  }
  return server.leads();
}

TEST(VoteAfterLoss, IsGrantedOnlyToALogThatReachesTheLostEntries) {
  for (const Doubt loss : {Doubt::last_write, Doubt::damaged}) {
    Consensus doubts = after_loss(loss);
    EXPECT_EQ(vote_for(doubts, b, {{1}, {3}}), (RequestVoteReply{.term = {2}, .doubt = loss}));
    Consensus grants = after_loss(loss);
    EXPECT_EQ(vote_for(grants, b, kLostEnd), (RequestVoteReply{.term = {2}, .granted = true}));
  }
}

TEST(VoteAfterLoss, WithADoubtIsTheOneVoteOfItsTerm) {
  Consensus voter = after_loss(Doubt::last_write);
  EXPECT_EQ(vote_for(voter, b, kKeptEnd).doubt, Doubt::last_write);
  EXPECT_EQ(vote_for(voter, c, kLostEnd), (RequestVoteReply{.term = {2}}));
  EXPECT_EQ(vote_for(voter, b, kKeptEnd),
            (RequestVoteReply{.term = {2}, .doubt = Doubt::last_write}));
}

TEST(VoteAfterLoss, ComparesTheKeptLogOnlyOnAServerThatMayLead) {
  Consensus torn = after_loss(Doubt::last_write);
  EXPECT_EQ(vote_for(torn, b, {{1}, {1}}), (RequestVoteReply{.term = {2}}));
  Consensus damaged = after_loss(Doubt::damaged);
  EXPECT_EQ(vote_for(damaged, b, {{1}, {1}}).doubt, Doubt::damaged);
}

TEST(VoteAfterLoss, ForACandidateThatCountsNoDoubtsIsPlain) {
  Consensus torn = after_loss(Doubt::last_write);
  EXPECT_EQ(vote_for(torn, b, kKeptEnd, false), (RequestVoteReply{.term = {2}, .granted = true}));
  Consensus damaged = after_loss(Doubt::damaged);
  EXPECT_EQ(vote_for(damaged, b, kKeptEnd, false), (RequestVoteReply{.term = {2}}));
}

TEST(VoteAfterLoss, NeedsNoConfiguration) {
  Consensus voter{t0, options_for({}), {.hard_state = {.term = {1}, .repair_floor = kLostEnd}}};
  EXPECT_EQ(vote_for(voter, b, kKeptEnd).doubt, Doubt::damaged);
}

TEST(ElectionAfterLoss, NeedsAMajorityWithoutDoubtOrAllVoters) {
  using enum Doubt;
  EXPECT_FALSE(wins_with(server({}), {last_write}));
  EXPECT_TRUE(wins_with(server({}), {last_write, none}));
  EXPECT_FALSE(wins_with(after_loss(last_write), {none}));
  EXPECT_TRUE(wins_with(after_loss(last_write), {last_write, last_write}));
  EXPECT_TRUE(wins_with(after_loss(last_write), {damaged, last_write}));
  EXPECT_TRUE(wins_with(after_loss(last_write, voters({a})), {}));
  const Start five{.configuration = voters({a, b, c, d, e})};
  EXPECT_FALSE(wins_with(server(five), {none, last_write, last_write}));
  EXPECT_TRUE(wins_with(server(five), {damaged, damaged, last_write, last_write}));
}

// With half of the voters, they may have been the only ones that knew of a further server.
TEST(ElectionAfterLoss, FailsUnlessTheDamagedVotersAreAMinority) {
  EXPECT_FALSE(wins_with(server({}), {Doubt::damaged, Doubt::damaged}));
  EXPECT_FALSE(wins_with(server({.configuration = voters({a, b})}), {Doubt::damaged}));
}

TEST(RepairOfTheLog, EndsWhenTheLostEntriesAreDurableAgain) {
  Consensus server = after_loss(Doubt::last_write);
  server.step(t0, received(append(b, {1}, kKeptEnd, {1})));
  take_and_persist(server);
  server.step(t0, received(append(b, {1}, {{1}, {3}}, {1})));
  const Effects effects = server.take_effects();
  EXPECT_EQ(server.repair(), proa::Repair::last_write);
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.repair(), proa::Repair::none);
  EXPECT_EQ(server.take_effects().write->hard_state, (HardState{.term = {1}}));
}

TEST(RepairOfTheLog, OfUnknownLengthEndsWithAnEntryOfALaterTerm) {
  Consensus server = after_loss(Doubt::damaged, voters({a, b, c}), kIndexUnknown);
  EXPECT_EQ(server.view().term, Term{2});
  server.step(t0, received(append(b, {3}, kKeptEnd, {1, 1, 1})));
  take_and_persist(server);
  EXPECT_EQ(server.repair(), proa::Repair::log);
  server.step(t0, received(append(b, {3}, {{1}, {5}}, {3})));
  take_and_persist(server);
  EXPECT_EQ(server.repair(), proa::Repair::none);
}

TEST(RepairOfTheLog, OfAnOlderCopyDoubtsEveryLogUntilALeaderHasBegunATermSince) {
  const Restored copy{
      .hard_state = {.term = {1}, .torn_floor = LogPosition{{UINT64_MAX}, kIndexUnknown}},
      .log = {.log = entries_of({1, 1}, {1}, {{voters({a, b, c}), {1}}})}};
  Consensus server{t0, options_for({}), copy};
  EXPECT_EQ(vote_for(server, c, {{2}, {99}}).doubt, Doubt::last_write);
  server.step(t0, received(append(b, {5}, kKeptEnd, {5})));
  take_and_persist(server);
  EXPECT_EQ(server.view().term, Term{6});
  server.step(t0, received(append(b, {7}, kKeptEnd, {5, 7})));
  take_and_persist(server);
  EXPECT_EQ(server.repair(), proa::Repair::none);

  Consensus voter{t0, options_for({}), copy};
  vote_for(voter, b, kKeptEnd);
  voter.step(t0, received(append(b, {2}, kKeptEnd, {2})));
  take_and_persist(voter);
  EXPECT_EQ(voter.view().term, Term{2});
  EXPECT_EQ(voter.repair(), proa::Repair::none);
}

TEST(RepairOfTheLog, IsNeedlessForTheFirstEntryOfANewCluster) {
  const Consensus server{
      t0, options_for({}), {.hard_state = {.term = {1}}, .log = {.torn_up_to = kIndexUnknown}}};
  EXPECT_EQ(server.repair(), proa::Repair::none);
  EXPECT_EQ(server.view().term, Term{1});
}

TEST(ElectionAfterLoss, TellsWhyItFails) {
  Consensus server = after_loss(Doubt::last_write);
  server.step(late(), DeadlineReached{});
  take_and_persist(server, late());
  server.step(late(), replied(b, RequestVoteReply{.term = {2}, .granted = true},
                              {.term = {2}, .kind = SentKind::vote}));
  server.step(late(late()), DeadlineReached{});
  EXPECT_THAT(server.take_effects().incidents.at(0).detail,
              ::testing::HasSubstr("entries: a. Start all"));
}

AppendEntriesReply reply_to_heartbeat(Consensus& server) {
  server.step(t0, received(heartbeat(b, {1})));
  return std::get<AppendEntriesReply>(
      std::get<Answer>(take_and_persist(server).send_now.at(0)).reply);
}

TEST(RepairOfTheState, AfterAnUnreadableEntryInstallsASnapshotAlthoughTheLogHasItsEnd) {
  Consensus follower = server({.log = {1, 1, 1}, .commit_hint = {3}});
  ASSERT_TRUE(follower.take_effects().apply);
  follower.step(t0, EntriesDamaged{.from = {2}});
  EXPECT_EQ(reply_to_heartbeat(follower).state_needed, LogIndex{4});
  follower.step(t0, received(append(b, {1}, {{1}, {3}}, {1, 1}, {5})));
  EXPECT_FALSE(take_and_persist(follower).apply);

  const auto offer = [&](std::uint64_t last) {
    const SnapshotMeta snapshot{.last = {{1}, {last}}, .configuration = {voters({a, b, c}), {1}}};
    follower.step(t0, received(InstallSnapshotRequest{
                          .term = {1}, .leader = sender(b), .snapshot = snapshot}));
    return follower.take_effects().install.has_value();
  };
  EXPECT_FALSE(offer(3));
  ASSERT_TRUE(offer(4));
  follower.step(t0, SnapshotInstalled{.id = {1}});
  const Effects effects = take_and_persist(follower);
  EXPECT_EQ(effects.compact, LogIndex{4});
  EXPECT_EQ(effects.apply, (IndexRange{{5}, {5}}));
  EXPECT_EQ(follower.repair(), proa::Repair::none);
}

TEST(RepairOfTheState, EndsTheLeadershipAndPreventsACampaign) {
  Consensus leader = server({.log = {1, 1, 1}});
  elect(leader);
  leader.step(late(), EntriesDamaged{.from = {2}});
  EXPECT_FALSE(leader.leads());
  leader.step(late(late()), DeadlineReached{});
  EXPECT_EQ(leader.view().role, Role::follower);
}

TEST(RepairOfTheState, IsNeedlessForAppliedEntriesWhichTheNextSnapshotReplaces) {
  Consensus leader = server({.log = {1, 1, 1}, .commit_hint = {3}});
  const std::vector<Sent> sent = elect(leader);
  leader.step(late(), AppliedUpTo{{3}});
  leader.step(late(), rejected(b, sent[0], 1));
  const SendEntries unreadable = leader.take_effects().entries_now.at(0);
  leader.step(late(), EntriesDamaged{.from = {2}});
  leader.step(late(), EntriesUnavailable{.to = b, .generation = unreadable.generation});
  EXPECT_EQ(leader.take_effects().snapshots_now.at(0).end_min, LogIndex{3});
  leader.step(late(), SnapshotTaken{.snapshot = {.last = {{1}, {3}}}});
  EXPECT_EQ(leader.take_effects().compact, LogIndex{3});
  EXPECT_TRUE(leader.leads());
}

}  // namespace
}  // namespace proa::core::test
