#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

std::string terms_in_log(const Consensus& server) { return to_string(server.view().last_log); }

Send accepted(Term term, std::uint64_t last_log_before) {
  return answer(AppendEntriesReply{.term = term, .last_log = {last_log_before}, .success = true});
}
Send disagreed(Term term, std::uint64_t last_log) {
  return answer(AppendEntriesReply{.term = term, .last_log = {last_log}, .no_retry_backoff = true});
}
Send refused(Term term, std::uint64_t last_log) {
  return answer(AppendEntriesReply{.term = term, .last_log = {last_log}});
}

// Paper Figure 2, AppendEntries 1: reply false if term < currentTerm.
TEST(AppendEntries, OfAnOldTermIsRefusedWithTheCurrentTerm) {
  Consensus server = test::server({.term = {5}});
  server.step(t0, received(append(b, {4}, {{1}, {1}}, {4})));
  EXPECT_EQ(server.take_effects().send_now, (std::vector{refused({5}, 1)}));
  EXPECT_FALSE(server.view().leader);
  server.step(t0, received(append(b, {4}, {{1}, {1}}, {5})));  // as a deposed Go leader may
  EXPECT_TRUE(server.take_effects().incidents.empty());
}

// Paper Figure 2, AppendEntries 2: reply false if the log has no entry at prevLogIndex whose term
// matches prevLogTerm. no_retry_backoff tells the leader to try an earlier one at once.
TEST(AppendEntries, AfterAMissingEntryIsRejected) {
  Consensus server = test::server({.log = {1, 1, 1}});
  server.step(t0, received(append(b, {1}, {{1}, {5}}, {1})));
  EXPECT_EQ(server.take_effects().send_now, (std::vector{disagreed({1}, 3)}));
}

TEST(AppendEntries, AfterAnEntryOfAnotherTermIsRejected) {
  Consensus server = test::server({.log = {1, 1, 2}, .term = {3}});
  server.step(t0, received(append(b, {3}, {{3}, {3}}, {3})));
  EXPECT_EQ(server.take_effects().send_now, (std::vector{disagreed({3}, 3)}));
}

// Paper Figure 2, AppendEntries 3: a conflicting entry is deleted with all that follow it; 4: the
// new ones are appended.
TEST(AppendEntries, ReplacesConflictingEntries) {
  Consensus server = test::server({.log = {1, 1, 2, 2, 2}, .term = {3}});
  server.step(t0, received(append(b, {3}, {{1}, {2}}, {3, 3})));
  const Effects effects = server.take_effects();
  EXPECT_EQ(
      effects.write,
      (Write{
          .ticket = {1}, .truncate_from = LogIndex{3}, .append = {{3}, {4}}, .commit_hint = {1}}));
  EXPECT_EQ(effects.appended,
            (std::vector<Appended>{ReceivedEntries{.request = {1}, .entries = {{3}, {4}}}}));
  EXPECT_EQ(terms_in_log(server), "3/4");
}

// The request may be delayed: this server may have acknowledged later entries since.
TEST(AppendEntries, KeepsMatchingEntriesAndThoseAfterThem) {
  Consensus server = test::server({.log = {1, 1, 1, 1, 1}});
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1})));
  const Effects effects = server.take_effects();
  EXPECT_FALSE(effects.write);
  EXPECT_TRUE(effects.appended.empty());
  EXPECT_EQ(terms_in_log(server), "1/5");
  EXPECT_EQ(effects.send_now, (std::vector{accepted({1}, 5)}));
}

TEST(AppendEntries, AppendsOnlyNewEntries) {
  Consensus server = test::server({.log = {1, 1, 1}});
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1, 1, 1})));
  EXPECT_EQ(server.take_effects().write->append, (IndexRange{{4}, {5}}));
}

TEST(AppendEntries, IsAcknowledgedOnceDurable) {
  Consensus server = test::server({});
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1})));
  const Effects effects = server.take_effects();
  EXPECT_TRUE(effects.send_now.empty());
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.take_effects().send_now, (std::vector{accepted({1}, 1)}));
}

TEST(AppendEntries, RepeatedIsNotAcknowledgedBeforeTheFirstOneIsDurable) {
  Consensus server = test::server({});
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1}), 1));
  const Effects effects = server.take_effects();
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1}), 2));
  const Effects repeated = server.take_effects();
  EXPECT_FALSE(repeated.write);
  EXPECT_TRUE(repeated.send_now.empty());
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.take_effects().send_now.size(), 2U);
}

// The reply to a heartbeat depends only on the term, so a slow write of entries does not delay it.
TEST(AppendEntries, HeartbeatIsAnsweredWhileEntriesAreBeingWritten) {
  Consensus server = test::server({});
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1}), 1));
  server.take_effects();
  server.step(t0, received(heartbeat(b, {1}), 2));
  EXPECT_EQ(
      server.take_effects().send_now,
      (std::vector{answer(
          AppendEntriesReply{.term = {1}, .last_log = {3}, .success = true, .level = 1}, 2)}));
}

TEST(AppendEntries, HeartbeatOfANewTermIsAnsweredOnceTheTermIsDurable) {
  Consensus server = test::server({});
  server.step(t0, received(heartbeat(b, {2})));
  const Effects effects = server.take_effects();
  EXPECT_TRUE(effects.send_now.empty());
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.take_effects().send_now,
            (std::vector{answer(
                AppendEntriesReply{.term = {2}, .last_log = {1}, .success = true, .level = 1})}));
}

// Paper Figure 2, AppendEntries 5: commitIndex = min(leaderCommit, index of last new entry).
TEST(AppendEntries, MovesTheCommitIndexUpToTheVerifiedEntries) {
  Consensus server = test::server({.log = {1, 1, 1}});
  server.step(t0, received(append(b, {1}, {{1}, {3}}, {1}, {9})));
  EXPECT_EQ(server.view().commit_index, LogIndex{4});
}

// hashicorp/raft takes the follower's last entry instead. Here entries 3 to 5 are those of a
// deposed leader, and the request verifies only entry 2.
TEST(AppendEntries, NeverCommitsUnverifiedEntries) {
  Consensus server = test::server({.log = {1, 1, 2, 2, 2}, .term = {3}});
  server.step(t0, received(append(b, {3}, {{1}, {2}}, {}, {5})));
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
}

TEST(AppendEntries, NeverMovesTheCommitIndexBack) {
  Consensus server = test::server({.log = {1, 1, 1}, .commit_hint = {3}});
  server.step(t0, received(append(b, {1}, {{1}, {2}}, {}, {1})));
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
}

TEST(AppendEntries, AppliesCommittedAndDurableEntriesOnce) {
  Consensus server = test::server({});
  EXPECT_EQ(server.take_effects().apply, (IndexRange{{1}, {1}})) << "committed before the start";
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1, 1}, {3})));
  const Effects effects = server.take_effects();
  EXPECT_EQ(server.view().commit_index, LogIndex{3});
  EXPECT_EQ(effects.apply, std::nullopt) << "not durable here yet";
  server.step(t0, Persisted{effects.write->ticket});
  EXPECT_EQ(server.take_effects().apply, (IndexRange{{2}, {3}}));
  EXPECT_EQ(server.take_effects().apply, std::nullopt);
}

TEST(AppendEntries, UsesAConfigurationUntilItsEntryIsTruncated) {
  Consensus server = test::server({.term = {2}});
  AppendEntriesInfo request = append(b, {2}, {{1}, {1}}, {2, 2});
  request.entries.configurations = {{.configuration = voters({a, b}), .index = {3}}};
  server.step(t0, received(request));
  EXPECT_EQ(server.view().latest_configuration.index, LogIndex{3});
  EXPECT_EQ(server.view().committed_configuration.index, LogIndex{1});
  server.step(t0, received(append(c, {3}, {{2}, {2}}, {3})));
  EXPECT_EQ(server.view().latest_configuration,
            (ConfigurationAt{.configuration = voters({a, b, c}), .index = {1}}));
}

// Such a leader, or a majority of its voters, has lost committed entries.
TEST(AppendEntries, ThatWouldReplaceCommittedEntriesIsRefusedAndReported) {
  Consensus server = test::server({.log = {1, 1, 1}, .term = {2}, .commit_hint = {3}});
  server.step(t0, received(append(b, {2}, {{1}, {1}}, {2, 2})));
  const Effects effects = server.take_effects();
  EXPECT_FALSE(effects.write);
  EXPECT_EQ(effects.send_now, (std::vector{refused({2}, 3)}));
  ASSERT_EQ(effects.incidents.size(), 1U);
  EXPECT_EQ(effects.incidents[0].kind, Incident::Kind::commit_contradicted);
  EXPECT_EQ(terms_in_log(server), "1/3");
}

TEST(AppendEntries, OfASecondLeaderOfTheTermIsRefusedAndReported) {
  Consensus server = test::server({});
  server.step(t0, received(heartbeat(b, {1})));
  server.take_effects();
  server.step(t0, received(append(c, {1}, {{1}, {1}}, {1})));
  const Effects effects = server.take_effects();
  EXPECT_EQ(effects.send_now, (std::vector{refused({1}, 1)}));
  ASSERT_EQ(effects.incidents.size(), 1U);
  EXPECT_EQ(effects.incidents[0].kind, Incident::Kind::second_leader);
}

// Paper §5.2: at most one leader per term. The other one may belong to another cluster that lists
// this server's address by mistake, so it must not stop this leader. Requests of old versions have
// no id.
TEST(AppendEntries, OfTheSameTermIsRefusedByALeaderAndReported) {
  for (const ServerId& other : {b, ServerId{}}) {
    Consensus server = test::server({});
    elect(server);
    const Term term = server.view().term;
    server.step(t0, received(heartbeat(other, term)));
    const Effects effects = server.take_effects();
    EXPECT_EQ(effects.send_now, (std::vector{refused(term, 2)}));
    ASSERT_EQ(effects.incidents.size(), 1U);
    EXPECT_EQ(effects.incidents[0].kind, Incident::Kind::second_leader);
    EXPECT_EQ(server.view().role, Role::leader);
  }
}

TEST(AppendEntries, FromAServerWithTheSameIdIsRefused) {
  Consensus server = test::server({});
  elect(server);
  server.step(t0, received(heartbeat(a, server.view().term)));
  EXPECT_EQ(server.view().role, Role::leader);
}

TEST(AppendEntries, OfAHigherTermMakesALeaderAFollower) {
  Consensus server = test::server({});
  elect(server);
  server.step(t0, received(append(b, {9}, {{1}, {1}}, {9})));
  const Effects effects = server.take_effects();
  EXPECT_TRUE(effects.lost_leadership);
  EXPECT_EQ(server.view().leader, sender(b));
  EXPECT_EQ(terms_in_log(server), "9/2") << "its own no-op is replaced";
}

// Requests come from the network: a malformed one must neither assert nor change the state.
TEST(AppendEntries, ThatIsMalformedIsRefusedAndReported) {
  const auto with = [](const std::function<void(AppendEntriesInfo&)>& change) {
    AppendEntriesInfo request = append(b, {2}, {{1}, {1}}, {2, 2});
    change(request);
    return request;
  };
  const std::vector<AppendEntriesInfo> bad = {
      with([](auto& r) { r.entries.entries = {{3}, {4}}; }),  // a gap
      with([](auto& r) { r.entries.term_starts.clear(); }),   // entries without a term
      with([](auto& r) { r.entries.term_starts[0].index = {3}; }),
      with([](auto& r) { r.entries.term_starts[0].term = {3}; }),  // greater than the leader's
      with([](auto& r) { r.entries.term_starts[0].term = {0}; }),
      with([](auto& r) { r.entries.term_starts.push_back({{1}, {3}}); }),  // terms decrease
      with([](auto& r) { r.entries.term_starts.push_back({{2}, {9}}); }),  // outside
      with([](auto& r) {  // after the last entry, in a later term
        r.entries.term_starts = {{{1}, {2}}, {{2}, {9}}};
      }),
      with([](auto& r) {  // two terms for one entry
        r.entries.term_starts = {{{1}, {2}}, {{2}, {2}}};
      }),
      with([](auto& r) {  // a gap that the terms do not show
        r.entries.entries = {{3}, {4}};
        r.entries.term_starts[0].index = {3};
      }),
      append(b, {2}, {}, {0}),  // no entry has term 0
      with([](auto& r) { r.prev_log = {{9}, {1}}; }),
      with([](auto& r) {  // two configurations in one entry
        r.entries.configurations = {{voters({a}), {2}}, {voters({a}), {2}}};
      }),
      with([](auto& r) { r.entries.configurations = {{voters({a}), {7}}}; }),
      with([](auto& r) { r.entries.configurations = {{Configuration{}, {2}}}; }),
      with([](auto& r) { r.entries.configurations = {{voters({a, a}), {2}}}; }),
      with([](auto& r) { r.term = Term{UINT64_MAX}; }),
      with([](auto& r) { r.prev_log.index = LogIndex{UINT64_MAX}; }),
      with([](auto& r) { r.entries.entries.last = LogIndex{UINT64_MAX}; }),
  };
  for (std::size_t i = 0; i < bad.size(); ++i) {
    SCOPED_TRACE(i);
    Consensus server = test::server({});
    server.step(t0, received(bad[i]));
    const Effects effects = server.take_effects();
    EXPECT_EQ(effects.send_now, (std::vector{refused({1}, 1)}));
    EXPECT_FALSE(effects.write);
    EXPECT_EQ(effects.incidents.size(), 1U);
  }
}

TEST(AppendEntries, WithAHugeCommitIndexCommitsTheVerifiedEntries) {
  Consensus server = test::server({});
  server.step(t0, received(append(b, {1}, {{1}, {1}}, {1}, LogIndex{UINT64_MAX})));
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
}

TEST(AppendEntries, FromTheFirstEntryKeepsTheTermsInOrder) {
  Consensus server = test::server({.log = {1, 5, 5}, .term = {5}});
  server.step(t0, received(append(b, {5}, {}, {1, 5, 5, 5})));
  EXPECT_EQ(terms_in_log(server), "5/4");
}

TEST(AppendEntries, OfTermZeroIsRefused) {
  Consensus server = test::server({.log = {}, .term = {}, .commit_hint = {}});
  server.step(t0, received(heartbeat(b, {0})));
  EXPECT_EQ(server.take_effects().send_now, (std::vector{refused({0}, 0)}));
  EXPECT_FALSE(server.view().leader);
}

// Old versions send no id.
TEST(AppendEntries, WithoutAnIdCountsAsTheKnownLeaders) {
  Consensus server = test::server({});
  server.step(t0, received(heartbeat(b, {1})));
  AppendEntriesInfo request = append(b, {1}, {{1}, {1}}, {1});
  request.leader.id = {};
  server.step(t0, received(request));
  EXPECT_EQ(terms_in_log(server), "1/2");
  EXPECT_TRUE(server.take_effects().incidents.empty());
}

TEST(AppendEntries, IgnoresThePreviousTermOfTheFirstEntry) {
  Consensus server = test::server({.log = {}, .term = {7}, .commit_hint = {}});
  server.step(t0, received(append(b, {7}, {.term = {7}, .index = {}}, {3})));
  EXPECT_EQ(terms_in_log(server), "3/1");
}

}  // namespace
}  // namespace proa::core::test
