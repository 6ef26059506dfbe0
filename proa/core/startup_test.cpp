#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

SnapshotMeta snapshot_at(Term term, LogIndex index) {
  return {.id = "s",
          .last = {.term = term, .index = index},
          .configuration = {.configuration = voters({a, b, c}), .index = {1}}};
}

Restored restored(const std::vector<std::uint64_t>& terms, LogIndex first,
                  std::optional<SnapshotMeta> snapshot, Term term = {5}) {
  return {.hard_state = {.term = term},
          .log = {.log = entries_of(terms, first)},
          .snapshot = std::move(snapshot)};
}

TEST(Startup, WithoutStoredStateMakesAnEmptyFollower) {
  Consensus server{t0, options_for({}), {}};
  const View view = server.view();
  EXPECT_EQ(view.role, Role::follower);
  EXPECT_EQ(view.last_log, LogPosition{});
  EXPECT_TRUE(view.latest_configuration.configuration.empty());
  EXPECT_FALSE(server.take_effects().write);
}

// The commit index is the stored hint, but at least the end of the snapshot and at most the last
// entry.
TEST(Startup, RestoresTheCommitIndexAndAppliesUpToIt) {
  Restored disk = restored({1, 1, 1}, {1}, std::nullopt);
  disk.log.commit_hint = {2};
  Consensus server{t0, options_for({}), disk};
  EXPECT_EQ(server.view().commit_index, LogIndex{2});
  EXPECT_EQ(server.take_effects().apply, (IndexRange{{1}, {2}}));

  disk.log.commit_hint = {9};
  EXPECT_EQ((Consensus{t0, options_for({}), disk}.view().commit_index), LogIndex{3});
  disk.log.commit_hint = {1};
  disk.snapshot = snapshot_at({1}, {2});
  EXPECT_EQ((Consensus{t0, options_for({}), disk}.view().commit_index), LogIndex{2});
}

TEST(Startup, AppliesOnlyEntriesAfterTheSnapshot) {
  Restored disk = restored({1, 1, 1, 1}, {1}, snapshot_at({1}, {3}));
  disk.log.commit_hint = {4};
  Consensus server{t0, options_for({}), disk};
  EXPECT_EQ(server.take_effects().apply, (IndexRange{{4}, {4}}));
}

// The server crashed after it stored an installed snapshot and before it restarted the log.
TEST(Startup, EmptiesALogWithoutTheLastEntryOfTheSnapshot) {
  for (const auto& terms : {std::vector<std::uint64_t>{1, 1, 1},            // too short
                            std::vector<std::uint64_t>{1, 1, 1, 1, 2, 2}})  // another term there
  {
    Consensus server{t0, options_for({}), restored(terms, {1}, snapshot_at({3}, {5}))};
    EXPECT_EQ(server.view().last_log, (LogPosition{{3}, {5}}));
    EXPECT_EQ(server.view().commit_index, LogIndex{5});
    const Effects effects = server.take_effects();
    ASSERT_TRUE(effects.write);
    EXPECT_EQ(effects.write->restart_after, (LogPosition{{3}, {5}}));
    EXPECT_FALSE(effects.apply);
  }
}

TEST(Startup, KeepsALogThatHasOrFollowsTheLastEntryOfTheSnapshot) {
  Consensus holds{t0, options_for({}), restored({1, 1, 3, 3}, {1}, snapshot_at({3}, {3}))};
  EXPECT_EQ(holds.view().last_log, (LogPosition{{3}, {4}}));
  EXPECT_FALSE(holds.take_effects().write);

  Consensus behind{t0, options_for({}), restored({4, 4}, {6}, snapshot_at({3}, {5}))};
  EXPECT_EQ(behind.view().last_log, (LogPosition{{4}, {7}}));
  EXPECT_FALSE(behind.take_effects().write);
  // The term before the first entry is known from the snapshot, so an append there can be checked.
  behind.step(t0, received(append(b, {5}, {{3}, {5}}, {5})));
  EXPECT_EQ(behind.view().last_log, (LogPosition{{5}, {6}}));
}

TEST(Startup, UsesTheNewestConfigurationOfSnapshotAndLog) {
  Restored disk = restored({1, 1, 1, 1}, {1}, snapshot_at({1}, {2}));
  disk.log.log.configurations = {{.configuration = voters({a, b, c}), .index = {1}},
                                 {.configuration = voters({a, b}), .index = {3}}};
  const View view = Consensus{t0, options_for({}), disk}.view();
  EXPECT_EQ(view.latest_configuration.index, LogIndex{3});
  EXPECT_EQ(view.committed_configuration.index, LogIndex{1});
}

// The server crashed after it stored an installed snapshot and before it saved the term.
TEST(Startup, RaisesTheTermToThatOfTheSnapshot) {
  Consensus server{t0, options_for({}), restored({1}, {1}, snapshot_at({7}, {5}), {2})};
  EXPECT_EQ(server.view().term, Term{7});
  EXPECT_EQ(server.take_effects().write->hard_state, (HardState{.term = {7}}));
}

TEST(Startup, RefusesStateThatDoesNotBelongTogether) {
  EXPECT_TRUE(check(restored({1, 1}, {1}, std::nullopt)));
  const Result<void> gap = check(restored({4, 4}, {7}, snapshot_at({3}, {5})));
  ASSERT_FALSE(gap);
  EXPECT_EQ(gap.error().code, Errc::corrupt);
  EXPECT_FALSE(check(restored({4, 4}, {7}, std::nullopt))) << "and no snapshot at all";
  EXPECT_FALSE(check(restored({1, 6}, {1}, std::nullopt))) << "the stored term is older";
  EXPECT_TRUE(check(restored({}, {8}, snapshot_at({5}, {7})))) << "a log that is compacted whole";
  EXPECT_FALSE(check(restored({}, {8}, snapshot_at({5}, {7}), Term{}))) << "no stored term at all";
}

/// Why the entries 5..8 with these terms are refused; empty if they are not.
std::string refusal_of(std::vector<LogPosition> term_starts, LogIndex configuration = {8}) {
  Restored disk = restored({}, {5}, snapshot_at({1}, {4}));
  disk.log.log = {.entries = {{5}, {8}},
                  .term_starts = std::move(term_starts),
                  .configurations = {{voters({a, b}), configuration}}};
  const Result<void> checked = check(disk);
  if (checked) return {};
  EXPECT_EQ(checked.error().code, Errc::corrupt);
  return checked.error().detail;
}

TEST(Startup, RefusesASummaryThatContradictsItself) {
  using testing::HasSubstr;
  EXPECT_THAT(refusal_of({}), HasSubstr("entries 5..8, but term_starts lacks the first entry"));
  EXPECT_THAT(refusal_of({{{1}, {6}}}), HasSubstr("lacks the first entry"));
  EXPECT_THAT(refusal_of({{{2}, {5}}, {{1}, {7}}}), HasSubstr("fall"));
  EXPECT_THAT(refusal_of({{{1}, {5}}, {{2}, {7}}, {{3}, {6}}}), HasSubstr("fall"));
  EXPECT_THAT(refusal_of({{{1}, {5}}, {{2}, {10}}}), HasSubstr("ends at index 10"));
  EXPECT_THAT(refusal_of({{{1}, {5}}}, {9}), HasSubstr("a configuration at index 9"));
  const Result<void> from_zero = check(LogSummary{.log = {.entries = {{0}, {0}}}});
  ASSERT_FALSE(from_zero);
  EXPECT_THAT(from_zero.error().detail, HasSubstr("no entry has index 0"));
}

// Stores of users may report these, and they leave no doubt about any entry.
TEST(Startup, AcceptsTermStartsThatAreNotNeeded) {
  EXPECT_EQ(refusal_of({{{1}, {2}}, {{2}, {3}}}, {1}), "") << "of entries that were removed";
  EXPECT_EQ(refusal_of({{{1}, {5}}, {{1}, {6}}}), "") << "of the same term";
  EXPECT_EQ(refusal_of({{{1}, {5}}, {{2}, {9}}}), "") << "of the next entry";
}

TEST(Startup, RefusesASnapshotWithALaterConfiguration) {
  Restored disk = restored({1, 1}, {1}, snapshot_at({1}, {2}));
  disk.snapshot->configuration.index = {3};
  const Result<void> checked = check(disk);
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().code, Errc::corrupt);
}

TEST(Startup, ReportsAMissingStableStore) {
  const Result<void> checked = check(restored({1}, {1}, std::nullopt, Term{}));
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().detail, testing::HasSubstr("stable store"));
}

TEST(Startup, RefusesTermsAndIndexesOutOfRange) {
  EXPECT_FALSE(check(restored({}, {1}, std::nullopt, Term{UINT64_MAX})));
  EXPECT_FALSE(check(restored({}, {1}, snapshot_at({1}, kIndexMax))));
  EXPECT_FALSE(check(restored({}, {1}, snapshot_at(kTermMax, {5}))));
  EXPECT_FALSE(check(restored({1}, kIndexMax, snapshot_at({1}, previous(kIndexMax)))));
  EXPECT_TRUE(
      check(restored({1}, previous(kIndexMax), snapshot_at({1}, previous(previous(kIndexMax))))));
}

// The end of the log was corrupt and removed. The server neither votes nor campaigns until its
// durable log is as long as before.
TEST(Startup, OfATruncatedLogPreventsVotesUntilItIsRefilled) {
  Restored disk{.hard_state = {.term = {2}},
                .log = {.log = entries_of({1, 1}, {1}, {{voters({a, b, c}), {1}}}),
                        .rot_cut = LogPosition{.term = {2}, .index = {4}}}};
  Consensus server{t0, options_for({}), disk};
  const Effects start = server.take_effects();
  EXPECT_EQ(start.write->hard_state,
            (HardState{.term = {2}, .repair_floor = LogPosition{{2}, {4}}}));
  server.step(t0, Persisted{start.write->ticket});

  server.step(t0, received(append(b, {2}, {{1}, {2}}, {2, 2})));
  const Effects refilled = server.take_effects();
  EXPECT_FALSE(refilled.write->hard_state) << "not durable yet";
  server.step(t0, Persisted{refilled.write->ticket});
  EXPECT_EQ(server.take_effects().write->hard_state, (HardState{.term = {2}}));
}

TEST(Startup, NeverLowersTheRepairFloor) {
  Restored disk{.hard_state = {.term = {2}, .repair_floor = LogPosition{{2}, {9}}},
                .log = {.log = entries_of({1, 1}, {1}, {{voters({a, b, c}), {1}}}),
                        .rot_cut = LogPosition{.term = {2}, .index = {4}}}};
  Consensus server{t0, options_for({}), disk};
  EXPECT_FALSE(server.take_effects().write);
}

TEST(Startup, LeadsAtOnceOnlyIfAloneAndAskedTo) {
  const auto role_at_once = [](const std::vector<Server>& servers, bool is_asked) {
    Options options = options_for({.pre_vote = true});
    options.lead_at_once_if_alone = is_asked;
    const ConfigurationAt members{.configuration = {.servers = servers}, .index = {1}};
    Consensus server{
        t0,
        options,
        {.hard_state = {.term = {1}}, .log = {.log = entries_of({1}, {1}, {members})}}};
    EXPECT_EQ(server.view().role, Role::follower);
    server.step(t0, DeadlineReached{});
    take_and_persist(server);
    return server.view().role;
  };
  EXPECT_EQ(role_at_once({voter(a)}, true), Role::leader);
  EXPECT_EQ(role_at_once({voter(a)}, false), Role::follower);
  EXPECT_EQ(role_at_once({Server{.id = a, .address = {"other:1"}}}, true), Role::follower);
  EXPECT_EQ(role_at_once({voter(a), voter(b)}, true), Role::follower);
  EXPECT_EQ(role_at_once({voter(a), nonvoter(b)}, true), Role::follower);
}

}  // namespace
}  // namespace proa::core::test
