#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

/// The append for `to`, if there is one.
std::optional<SendEntries> next_to(Consensus& server, const ServerId& to) {
  for (const SendEntries& send : server.take_effects().entries_now) {
    if (send.to == to) return send;
  }
  return std::nullopt;
}

LogPosition prev_to(Consensus& server, const ServerId& to) {
  const std::optional<SendEntries> send = next_to(server, to);
  return send ? send->prev : LogPosition{.term = {999}};
}

// Paper §5.2: once a candidate wins, it sends heartbeats to all other servers. Paper §8: and a
// no-op of its term.
TEST(Replication, BeginsWithAHeartbeatAndANoOp) {
  Consensus server = test::server({.log = {1, 1}, .term = {3}});
  server.step(late(), DeadlineReached{});
  take_and_persist(server, late());
  server.step(late(), replied(b, RequestVoteReply{.term = {4}, .granted = true},
                              {.term = {4}, .kind = SentKind::vote}));
  const Effects effects = server.take_effects();
  EXPECT_EQ(
      effects.appended,
      (std::vector<Appended>{OwnEntries{.first = {3}, .term = {4}, .kind = EntryKind::noop}}));
  const AppendEntriesRequest beat{.term = {4}, .leader = sender(a), .heartbeat = true};
  EXPECT_THAT(effects.send_now,
              testing::Contains(Send{SendRequest{
                  .to = c, .message = beat, .what = {.term = {4}, .kind = SentKind::heartbeat}}}));
  ASSERT_EQ(effects.entries_now.size(), 2U);
  EXPECT_EQ(effects.entries_now[1], (SendEntries{.to = c,
                                                 .term = {4},
                                                 .prev = {.term = {1}, .index = {2}},
                                                 .entries = {{3}, {3}},
                                                 .commit = {1},
                                                 .generation = effects.entries_now[1].generation,
                                                 .is_probe = true}));
  EXPECT_EQ(effects.write->append, (IndexRange{{3}, {3}})) << "and writes it meanwhile";
}

TEST(Replication, GivesEntriesOfEveryKindTheLeadersTerm) {
  Consensus server = test::server({});
  elect(server);
  server.step(t0, Proposed{.first = {7}, .count = 64});
  server.step(t0, Proposed{.first = {71}, .count = 1, .kind = EntryKind::barrier});
  EXPECT_EQ(
      server.take_effects().appended,
      (std::vector<Appended>{
          OwnEntries{.first = {3}, .count = 64, .term = {2}, .first_proposal = {7}},
          OwnEntries{
              .first = {67}, .term = {2}, .kind = EntryKind::barrier, .first_proposal = {71}}}));
}

TEST(Replication, OnAFollowerIsRefusedWithTheLeadersAddress) {
  Consensus server = test::server({});
  server.step(t0, received(heartbeat(b, {1})));
  server.step(t0, Proposed{.first = {1}, .count = 3});
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.complete.size(), 1U);
  EXPECT_EQ(effects.complete[0].count, 3U);
  EXPECT_EQ(effects.complete[0].error->code, Errc::not_leader);
  EXPECT_EQ(effects.complete[0].error->outcome, Outcome::not_executed);
  EXPECT_EQ(effects.complete[0].error->leader->address, sender(b).address);
}

// One request at a time until the peer's log matches; then the next one is sent before the reply.
TEST(Replication, ProbesFirstThenPipelines) {
  Consensus server = test::server({});
  const Sent first = elect(server)[0];
  server.step(t0, Proposed{.first = {1}});
  EXPECT_FALSE(next_to(server, b)) << "the probe is not answered yet";
  server.step(t0, acknowledged(b, first));
  const std::optional<SendEntries> second = next_to(server, b);
  ASSERT_TRUE(second);
  EXPECT_EQ(second->entries, (IndexRange{{3}, {3}}));
  carry_out(server, *second);
  server.step(t0, Proposed{.first = {2}});
  EXPECT_EQ(next_to(server, b)->entries, (IndexRange{{4}, {4}}));
}

// hashicorp/raft may answer so if a heartbeat raises its term meanwhile.
TEST(Replication, SendsAgainAfterAReplyWithAnEarlierTerm) {
  Consensus server = test::server({});
  const Sent probe = elect(server)[0];
  server.step(late(), replied(b, AppendEntriesReply{.term = {1}, .success = true}, probe));
  EXPECT_EQ(server.view().commit_index, LogIndex{1});
  server.step(late() + 200ms, DeadlineReached{});
  EXPECT_EQ(prev_to(server, b), probe.prev);
}

TEST(Replication, TellsAFollowerAtOnceThatAnEntryIsCommittedIfACallerWaitsThere) {
  Consensus server = test::server({});
  const std::vector<Sent> sent = elect(server);
  server.step(t0, acknowledged(b, sent[0]));
  server.step(t0, acknowledged(c, sent[1]));
  server.step(t0, Proposed{.first = {1}});
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.entries_now.size(), 2U);
  const Sent to_b = carry_out(server, effects.entries_now[0]);
  const Sent to_c = carry_out(server, effects.entries_now[1]);
  server.step(t0, CommitAwaited{.by = c, .index = {3}});
  EXPECT_FALSE(next_to(server, c)) << "it is not committed yet";

  server.step(t0, Persisted{effects.write->ticket});
  server.step(t0, acknowledged(b, to_b));
  const std::vector<SendEntries> news = server.take_effects().entries_now;
  ASSERT_EQ(news.size(), 1U) << "no caller waits on b";
  EXPECT_EQ(news[0].to, c);
  EXPECT_EQ(news[0].commit, LogIndex{3});
  carry_out(server, news[0]);
  server.step(t0, acknowledged(c, to_c));
  EXPECT_FALSE(next_to(server, c));

  server.step(t0, CommitAwaited{.by = b, .index = {3}});
  EXPECT_EQ(next_to(server, b)->commit, LogIndex{3}) << "it is committed already";
}

// The driver may send only the first entries. The next append follows when it has reported the last
// one, and includes newer entries.
TEST(Replication, ContinuesAfterTheLastEntryThatTheDriverSent) {
  Consensus server = test::server({});
  server.step(t0, acknowledged(b, elect(server)[0]));
  server.step(t0, Proposed{.first = {1}, .count = 5});
  const std::optional<SendEntries> send = next_to(server, b);
  ASSERT_TRUE(send);
  server.step(t0, Proposed{.first = {6}, .count = 5});
  EXPECT_FALSE(next_to(server, b));
  server.step(t0, EntriesSent{.to = b, .generation = send->generation, .last = {4}});
  EXPECT_EQ(next_to(server, b)->entries, (IndexRange{{5}, {12}}));
  server.step(t0, PeerWritable{.to = b, .generation = send->generation});  // nothing was sent
  EXPECT_EQ(next_to(server, b)->entries, (IndexRange{{5}, {12}}));
}

TEST(Replication, ProbesWithOneRequestAtATime) {
  Options options = options_for({});
  options.append_entries_max = 4;
  Consensus server{t0,
                   options,
                   {.hard_state = {.term = {1}},
                    .log = {.log = entries_of(std::vector<std::uint64_t>(20, 1), {1},
                                              {{voters({a, b, c}), {1}}})}}};
  const Sent probe = elect(server)[0];
  server.step(t0, rejected(b, probe, 3));
  EXPECT_EQ(next_to(server, b)->entries, (IndexRange{{4}, {7}}));
}

// Paper §5.3: if the previous entry does not match, the leader tries an earlier one: here the last
// one of the previous term in its own log, or the end of a shorter log.
TEST(Replication, StepsBackAWholeTermPerRejection) {
  Consensus server = test::server({.log = {1, 1, 4, 4, 5}, .term = {5}});
  Sent probe = elect(server)[0];
  EXPECT_EQ(probe.prev, (LogPosition{{5}, {5}}));
  server.step(t0, rejected(b, probe, 8));
  std::optional<SendEntries> send = next_to(server, b);
  EXPECT_EQ(send->prev, (LogPosition{{4}, {4}}));
  server.step(t0, rejected(b, carry_out(server, *send), 8));
  send = next_to(server, b);
  EXPECT_EQ(send->prev, (LogPosition{{1}, {2}}));
  server.step(t0, rejected(b, carry_out(server, *send), 1));
  send = next_to(server, b);
  EXPECT_EQ(send->prev, (LogPosition{{1}, {1}}));
  server.step(t0, rejected(b, carry_out(server, *send), 0));
  EXPECT_EQ(prev_to(server, b), LogPosition{}) << "from the beginning, which every log agrees with";
}

TEST(Replication, IgnoresRepliesToRequestsBeforeARejection) {
  Consensus server = test::server({.log = {1, 1, 4, 4, 5}, .term = {5}});
  const Sent probe = elect(server)[0];
  server.step(t0, rejected(b, probe, 8));
  const std::optional<SendEntries> second = next_to(server, b);
  server.step(t0, rejected(b, probe, 8));
  server.step(t0, acknowledged(b, probe));
  server.step(t0, EntriesSent{.to = b, .generation = probe.generation, .last = {6}});
  EXPECT_FALSE(next_to(server, b)) << "the second probe is still with the driver";
  server.step(t0, acknowledged(b, carry_out(server, *second)));
  EXPECT_EQ(server.view().commit_index, LogIndex{6});
}

// After a failure the leader pauses, longer each time, then probes after the last acknowledged
// entry.
TEST(Replication, BacksOffFromAPeerThatFails) {
  Consensus server = test::server({});
  Sent sent = elect(server)[0];
  Instant now = late();
  Duration rest = {};
  for (int i = 0; i < 9; ++i) {
    server.step(now, RequestFailed{.to = b, .what = sent});
    EXPECT_FALSE(next_to(server, b));
    const Instant failed_at = now;
    std::optional<SendEntries> send;
    while (!send) {
      now = now + 10ms;
      // b answers heartbeats, so only its appends fail. With c the leader has a majority.
      server.step(now, replied(b, AppendEntriesReply{.term = {2}, .success = true},
                               {.term = {2}, .kind = SentKind::heartbeat}));
      server.step(now, DeadlineReached{});
      send = next_to(server, b);
    }
    EXPECT_EQ(send->prev, (LogPosition{{1}, {1}}));
    rest = now - failed_at;
    EXPECT_LE(rest, 20ms * (1 << i)) << "a majority may need this peer";
    sent = carry_out(server, *send, now);
  }
  EXPECT_GE(rest, 900ms);
  EXPECT_LE(rest, 1100ms) << "at most a heartbeat timeout";
}

TEST(Replication, ResumesAtOnceWhenAPeerIsReachableAgain) {
  Consensus server = test::server({});
  const Sent sent = elect(server)[0];
  const Sent beat{.term = {2}, .kind = SentKind::heartbeat};
  server.step(t0, RequestFailed{.to = b, .what = beat});
  server.step(t0, RequestFailed{.to = b, .what = sent});
  EXPECT_FALSE(next_to(server, b));
  server.step(t0, replied(b, AppendEntriesReply{.term = {2}, .success = true}, beat));
  EXPECT_TRUE(next_to(server, b));
}

// Heartbeats do not carry the commit index.
TEST(Replication, SendsIdleAppendsWithTheCommitIndex) {
  Consensus server = test::server({});
  server.step(late(), acknowledged(b, elect(server)[0]));
  EXPECT_FALSE(next_to(server, b));
  server.step(late() + 100ms, DeadlineReached{});
  const std::optional<SendEntries> idle = next_to(server, b);
  ASSERT_TRUE(idle);
  EXPECT_TRUE(idle->entries.empty());
  EXPECT_EQ(idle->prev, (LogPosition{{2}, {2}}));
  EXPECT_EQ(idle->commit, LogIndex{2});
}

// Paper §5.1: a newer term in a reply makes a leader a follower.
TEST(Replication, EndsAtANewerTerm) {
  Consensus server = test::server({});
  const Sent sent = elect(server)[0];
  server.step(t0, replied(b, AppendEntriesReply{.term = {7}}, sent));
  EXPECT_EQ(server.view().role, Role::follower);
  EXPECT_EQ(server.view().term, Term{7});
  const Effects effects = server.take_effects();
  EXPECT_TRUE(effects.lost_leadership);
  EXPECT_TRUE(effects.entries_now.empty()) << "computed from the state at the end of the turn";
}

// The match index returns to 0 and the log is sent again; the commit index stays.
TEST(Replication, RefillsAPeerThatLostItsLogAndReportsIt) {
  Consensus server = test::server({.log = {1, 1, 1}});
  const Sent first = elect(server)[0];
  server.step(t0, acknowledged(b, first));
  server.step(t0, Proposed{.first = {1}});
  const Sent second = carry_out(server, *next_to(server, b));
  server.step(t0, rejected(b, second, 1));
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.incidents.size(), 1U);
  EXPECT_EQ(effects.incidents[0].kind, Incident::Kind::peer_lost_log);
  EXPECT_EQ(effects.incidents[0].peer, b);
  EXPECT_EQ(effects.entries_now.at(0).prev, (LogPosition{{1}, {1}}));
  EXPECT_EQ(server.view().commit_index, LogIndex{4});
}

TEST(CheckQuorum, CountsAVoterWithAnyReply) {
  Consensus server = test::server({});
  const Sent sent = elect(server)[0];
  server.step(late() + 400ms, rejected(b, sent, 0));
  server.step(late() + 501ms, DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::leader);
  server.step(late() + 901ms, DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower);
}

// A peer whose last reply is nearly too old would otherwise cause a check in every turn.
TEST(CheckQuorum, WaitsAtLeastTheShortestInterval) {
  Consensus server = test::server({});
  const Sent sent = elect(server)[0];
  server.step(late() + 1ms, rejected(b, sent, 0));
  server.step(late() + 501ms, DeadlineReached{});
  server.step(late() + 510ms, DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::leader);
  server.step(late() + 511ms, DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower);
}

// Thesis §6.2: a leader that cannot reach a majority steps down.
TEST(CheckQuorum, StepsDownWithoutAMajority) {
  Consensus server = test::server({});
  elect(server);
  server.step(late() + 501ms, DeadlineReached{});
  EXPECT_EQ(server.view().role, Role::follower);
  EXPECT_FALSE(server.view().leader);
}

TEST(Replication, KeepsTheProgressOfRemainingPeersWhenTheConfigurationChanges) {
  Consensus server = test::server({});
  server.step(late(), acknowledged(b, elect(server)[0]));
  take_and_persist(server, late());
  server.step(late(), Proposed{.first = {1}});
  const SendEntries send = take_and_persist(server, late()).entries_now.at(0);
  ASSERT_EQ(send.to, b);
  const Sent before = carry_out(server, send, late());
  server.step(late(), ChangeRequested{.kind = ChangeKind::add_nonvoter, .server = voter(d)});
  server.step(late(), acknowledged(b, before));
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
}

TEST(Replication, IgnoresReportsOfTheDriverAboutAnOlderGeneration) {
  Consensus server = test::server({});
  const Sent probe = elect(server)[0];
  server.step(late(), RequestFailed{.to = b, .what = probe});
  server.step(late(), EntriesSent{.to = b, .generation = probe.generation, .last = {2}});
  server.step(late() + 250ms, acknowledged(c, {.term = {2}}));  // the leader keeps its majority
  server.step(late() + 250ms, DeadlineReached{});
  EXPECT_EQ(prev_to(server, b), (LogPosition{{1}, {1}}));
}

TEST(Replication, PausesAfterARefusalWithoutNoRetryBackoff) {
  Consensus server = test::server({});
  const Sent probe = elect(server)[0];
  server.step(late(), replied(b, AppendEntriesReply{.term = {2}, .last_log = {1}, .success = false},
                              probe));
  EXPECT_FALSE(next_to(server, b));
}

// The peer refuses every previous entry down to the first one.
TEST(Replication, PausesBeforeItProbesTheWholeLogAgain) {
  Consensus server = test::server({.log = {1, 1}});
  Sent probe = elect(server)[0];
  std::optional<SendEntries> send;
  for (const std::uint64_t prev : {2U, 0U, 3U, 2U, 1U, 0U}) {
    ASSERT_EQ(probe.prev.index, LogIndex{prev});
    server.step(late(), rejected(b, probe, 3));
    send = next_to(server, b);
    if (!send) break;
    probe = carry_out(server, *send, late());
  }
  EXPECT_FALSE(send);
}

// An older copy of a disk may end at the match index but have other entries.
TEST(Replication, ReportsAPeerThatRefusesAnAcknowledgedEntry) {
  Consensus server = test::server({.log = {1, 1, 1}});
  const Sent first = elect(server)[0];
  server.step(late(), acknowledged(b, first));
  server.step(late(), Proposed{.first = {1}});
  const Sent second = carry_out(server, *next_to(server, b), late());
  ASSERT_EQ(second.prev.index, LogIndex{4});
  server.step(late(), rejected(b, second, 4));
  const Effects effects = server.take_effects();
  ASSERT_EQ(effects.incidents.size(), 1U);
  EXPECT_EQ(effects.incidents[0].kind, Incident::Kind::peer_lost_log);
}

// The peer has compacted the entry, has conflicting entries, or has never acknowledged one.
TEST(Replication, ReportsNoLossWithoutAMissingAcknowledgedEntry) {
  struct Case {
    LogIndex match = {};
    LogIndex prev = {};
    std::uint64_t last_log = 0;
  };
  for (const Case& one : {Case{{4}, {4}, 6}, Case{{4}, {5}, 5}, Case{{}, {}, 0}}) {
    Consensus server = test::server({.log = {1, 1, 1}});
    Sent sent = elect(server)[0];
    if (one.match != LogIndex{}) server.step(late(), acknowledged(b, sent));
    server.step(late(), Proposed{.first = {1}, .count = 3});
    if (const std::optional<SendEntries> send = next_to(server, b))
      sent.generation = send->generation;
    sent.prev.index = one.prev;
    server.step(late(), rejected(b, sent, one.last_log));
    EXPECT_TRUE(server.take_effects().incidents.empty()) << to_string(one.prev);
  }
}

}  // namespace
}  // namespace proa::core::test
