#include "proa/node/recover.hpp"

#include <gtest/gtest.h>

#include "proa/driver/log/hard_state.hpp"
#include "proa/driver/tests/test_support.hpp"
#include "proa/node/detail/fsms_test.hpp"
#include "proa/node/detail/restore_newest.hpp"
#include "proa/node/stored_configuration.hpp"
#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_snapshot_store.hpp"
#include "proa/store/memory_stable_store.hpp"

namespace proa {
namespace {

struct Recovery : ::testing::Test {
  Stores stores() { return {.logs = logs, .stable = stable, .snapshots = snapshots}; }
  static Configuration alone() { return {.servers = {{.id = {"a"}, .address = {"a:1"}}}}; }
  static Config config() {
    Config config;
    config.local_id = {"a"};
    return config;
  }
  void store(LogPosition last, const std::string& text) {
    const auto sink = *snapshots.create(
        {.last = last, .configuration = {.configuration = alone(), .index = {1}}});
    ASSERT_TRUE(sink->write(view_of(text)));
    ASSERT_TRUE(sink->close());
  }

  MemoryLogStore logs;
  MemoryStableStore stable;
  MemorySnapshotStore snapshots{2};
  TextFsm fsm;
};

// What is in the log counts as committed, and the configuration is the given one.
TEST_F(Recovery, PutsSnapshotAndLogIntoANewSnapshotWithTheNewConfiguration) {
  store({{1}, {3}}, "s");
  ASSERT_TRUE(driver::save(stable, HardState{.term = {7}}));
  ASSERT_TRUE(logs.write(
      {.restart_after = LogPosition{{1}, {3}}, .entries = driver::entries_at(4, {2, 2})}));
  const Result<void> done = recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1);
  ASSERT_TRUE(done) << to_string(done.error());

  const SnapshotMeta newest = snapshots.list()->front();
  EXPECT_EQ(newest.last, (LogPosition{{2}, {5}}));
  EXPECT_EQ(newest.configuration, (ConfigurationAt{alone(), {1}}));
  TextFsm again;
  ASSERT_TRUE(restore_newest(again, snapshots, *Config{}.logger));
  EXPECT_EQ(again.text, "sc4c5");
  EXPECT_TRUE(logs.open()->log.entries.empty());
  EXPECT_EQ(logs.open()->log.entries.first, LogIndex{6});
  EXPECT_EQ(driver::load_hard_state(stable)->term, Term{7}) << "terms and votes are kept";
}

// A crash came after a leader's snapshot was durable and before the log began again after it.
TEST_F(Recovery, IgnoresALogThatTheSnapshotHasReplaced) {
  ASSERT_TRUE(logs.write({.entries = driver::entries_at(1, {1, 1, 1, 1, 1})}));
  store({{2}, {3}}, "s");
  ASSERT_TRUE(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1));
  EXPECT_EQ(fsm.text, "s");
  EXPECT_EQ(logs.open()->log.entries.first, LogIndex{4});
}

TEST_F(Recovery, RemovesASnapshotOnlyIfTheLogIsCommittedWithoutItInALaterTerm) {
  ASSERT_TRUE(logs.write({.entries = driver::entries_at(1, {1, 2, 4, 4}), .commit_hint = {2}}));
  store({{2}, {3}}, "s");
  store({{2}, {50}}, "s");
  ASSERT_TRUE(remove_abandoned(fsm, snapshots, *Config{}.logger, *logs.open()));
  EXPECT_EQ(snapshots.list()->size(), 2U) << "one of them may replace the entries of term 4";

  ASSERT_TRUE(logs.write({.entries = driver::entries_at(5, {4}), .commit_hint = {3}}));
  ASSERT_TRUE(driver::save(stable, HardState{.term = {4}}));
  ASSERT_TRUE(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1));
  EXPECT_EQ(fsm.text, "c1c2c3c4c5");
}

// A server that waits for entries which it has lost begins no election.
TEST_F(Recovery, EndsTheWaitForLostEntries) {
  ASSERT_TRUE(logs.write({.entries = driver::entries_at(1, {1, 1})}));
  ASSERT_TRUE(driver::save(stable, HardState{.term = {7}, .repair_floor = {{{6}, {9}}}}));
  ASSERT_TRUE(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1));
  EXPECT_EQ(driver::load_hard_state(stable)->repair_floor, std::nullopt);
}

/// Has the entries 1 and 2 of term 1, and reports `term_starts` for them.
struct OwnLog final : LogStore {
  Result<LogSummary> open() override {
    return LogSummary{.log = {.entries = {{1}, {2}}, .term_starts = term_starts}};
  }
  Result<void> write(const LogBatch&) override { return {}; }
  Result<void> truncate_prefix(LogIndex) override { return {}; }
  Result<EntryView> read(IndexRange range, std::size_t) const override {
    return driver::entries_at(1, {1, 1}).sub(range);
  }
  std::vector<LogPosition> term_starts;
};

TEST_F(Recovery, RefusesALogStoreThatReportsNoTerms) {
  OwnLog own;
  const Stores with_own{.logs = own, .stable = stable, .snapshots = snapshots};
  const Result<void> done = recover_cluster_with_nonce(config(), fsm, with_own, alone(), 1);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Errc::corrupt);
  EXPECT_TRUE(snapshots.list()->empty());
  EXPECT_FALSE(stored_configuration(with_own));
}

TEST_F(Recovery, IgnoresATermThatStartsAfterTheLastEntry) {
  OwnLog own;
  own.term_starts = {{{1}, {1}}, {{2}, {3}}};
  const Stores with_own{.logs = own, .stable = stable, .snapshots = snapshots};
  ASSERT_TRUE(recover_cluster_with_nonce(config(), fsm, with_own, alone(), 1));
  EXPECT_EQ(snapshots.list()->front().last, (LogPosition{{1}, {2}}));
}

TEST_F(Recovery, CanBeRepeated) {
  ASSERT_TRUE(logs.write({.entries = driver::entries_at(1, {1, 1})}));
  ASSERT_TRUE(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1));
  TextFsm second;
  const Result<void> done = recover_cluster_with_nonce(config(), second, stores(), alone(), 1);
  ASSERT_TRUE(done) << to_string(done.error());
  EXPECT_EQ(second.text, "c1c2");
  EXPECT_EQ(snapshots.list()->front().last, (LogPosition{{1}, {2}}));
}

// A crash came after the snapshot was durable and before the stable store had the identity.
TEST_F(Recovery, RenewsAnIdentityThatOnlyTheSnapshotHas) {
  const SnapshotMeta received{.last = {{1}, {3}},
                              .configuration = {.configuration = alone(), .index = {1}},
                              .cluster = {7}};
  ASSERT_TRUE((*snapshots.create(received))->close());
  ASSERT_TRUE(driver::save(stable, HardState{.term = {7}}));
  ASSERT_TRUE(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1));
  const ClusterId renewed = driver::load_hard_state(stable)->cluster;
  EXPECT_NE(renewed, ClusterId{});

  MemoryStableStore other;  // of a server that knows it
  ASSERT_TRUE(driver::save(other, HardState{.term = {7}, .cluster = {7}}));
  ASSERT_TRUE(driver::renew_cluster(other, alone(), {3}, {}, 1));
  EXPECT_EQ(driver::load_hard_state(other)->cluster, renewed);
}

// Data that is recovered again in place gets the identity that a copy of it would get.
TEST_F(Recovery, GivesEachNonceAnIdentityOfItsOwn) {
  store({{1}, {3}}, "s");
  ASSERT_TRUE(driver::save(stable, HardState{.term = {7}, .cluster = {7}}));
  const auto identity = [this](std::uint64_t nonce) {
    EXPECT_TRUE(recover_cluster_with_nonce(config(), fsm, stores(), alone(), nonce));
    return driver::load_hard_state(stable)->cluster;
  };
  const ClusterId first = identity(1);
  EXPECT_NE(identity(2), first);
  EXPECT_EQ(identity(1), first);
}

TEST_F(Recovery, IsRefusedWhereThereIsNothing) {
  const Result<void> done = recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Errc::invalid_config);
}

TEST_F(Recovery, IsRefusedWhereThereIsOnlyATerm) {
  ASSERT_TRUE(driver::save(stores().stable, HardState{.term = {7}}));
  EXPECT_EQ(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1).error().code,
            Errc::invalid_config);
  EXPECT_TRUE(stores().snapshots.list()->empty());
}

TEST_F(Recovery, FallsBackToAnOlderSnapshotIfTheNewestCannotBeRead) {
  store({{1}, {3}}, "old");
  store({{1}, {5}}, "corrupt");
  const auto restored = restore_newest(fsm, snapshots, *Config{}.logger);
  ASSERT_TRUE(restored);
  EXPECT_EQ((*restored)->last.index, LogIndex{3});
  EXPECT_EQ(fsm.text, "old");
}

/// A disk that cannot be read for a while: at the open of a snapshot, or in the middle of its
/// state.
struct UnreadableSnapshots : SnapshotStore {
  struct BrokenSource final : ByteSource {
    Result<std::size_t> read(std::span<std::byte>) override {
      return fail(Errc::io_error, "state.bin: Input/output error");
    }
  };
  explicit UnreadableSnapshots(SnapshotStore& from) : inner(from) {}
  Result<void> open() override { return inner.open(); }
  Result<std::unique_ptr<SnapshotSink>> create(const SnapshotMeta& meta) override {
    return inner.create(meta);
  }
  Result<std::vector<SnapshotMeta>> list() const override { return inner.list(); }
  Result<OpenSnapshot> open(const std::string& id) const override {
    if (!opens) return fail(Errc::io_error, "meta.json: Input/output error");
    PROA_TRY(OpenSnapshot snapshot, inner.open(id));
    snapshot.state = std::make_unique<BrokenSource>();
    return snapshot;
  }
  SnapshotStore& inner;
  bool opens = false;
};

// The server would start with the old members.
TEST_F(Recovery, FailsIfTheStoreListsTheOldSnapshotFirst) {
  struct OldestFirst final : UnreadableSnapshots {
    using UnreadableSnapshots::UnreadableSnapshots;
    Result<OpenSnapshot> open(const std::string& id) const override { return inner.open(id); }
    Result<void> open() override { return inner.open(); }
    Result<std::vector<SnapshotMeta>> list() const override {
      PROA_TRY(std::vector<SnapshotMeta> stored, inner.list());
      std::ranges::reverse(stored);
      return stored;
    }
  };
  store({{1}, {3}}, "s");
  OldestFirst reversed(snapshots);
  const Result<void> done = recover_cluster_with_nonce(
      config(), fsm, {.logs = logs, .stable = stable, .snapshots = reversed},
      {.servers = {{.id = {"a"}, .address = {"a:2"}}}}, 1);
  ASSERT_FALSE(done);
  EXPECT_NE(done.error().detail.find("the later one first"), std::string::npos);
}

// The log may begin behind its end: an older snapshot would leave a gap.
TEST_F(Recovery, FailsIfTheNewestSnapshotCannotBeReadNow) {
  store({{1}, {3}}, "old");
  store({{1}, {5}}, "new");
  UnreadableSnapshots unreadable(snapshots);
  EXPECT_EQ(restore_newest(fsm, unreadable, *Config{}.logger).error().code, Errc::io_error);
  unreadable.opens = true;
  EXPECT_EQ(restore_newest(fsm, unreadable, *Config{}.logger).error().code, Errc::io_error);
  EXPECT_EQ(fsm.text, "");
}

// The log is empty after an installed snapshot, so no read of it fails.
TEST_F(Recovery, FailsIfTheLogBeginsBehindTheUsableSnapshots) {
  ASSERT_TRUE(logs.write({.restart_after = LogPosition{{1}, {5}}}));
  ASSERT_TRUE(driver::save(stable, HardState{.term = {1}}));
  for (const bool has_snapshots : {false, true}) {
    if (has_snapshots) store({{1}, {3}}, "old");
    if (has_snapshots) store({{1}, {5}}, "corrupt");
    const Result<void> done = recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1);
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().code, Errc::corrupt);
    EXPECT_EQ(logs.open()->log.entries.first, LogIndex{6});
  }
}

// An operator has chosen this server because its data seemed to reach furthest.
TEST_F(Recovery, FailsIfTheLogEndsBeforeASnapshotThatCannotBeRestored) {
  ASSERT_TRUE(logs.write({.entries = driver::entries_at(1, {1, 1, 1, 1})}));
  store({{1}, {3}}, "old");
  store({{2}, {9}}, "corrupt");
  const Result<void> done = recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1);
  ASSERT_FALSE(done);
  EXPECT_EQ(done.error().code, Errc::corrupt);

  ASSERT_TRUE(snapshots.remove(snapshots.list()->front().id));
  ASSERT_TRUE(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1));
  EXPECT_EQ(fsm.text, "oldc4");
}

TEST_F(Recovery, GivesACopiedSnapshotTheTermThatAStartNeeds) {
  store({{4}, {3}}, "s");
  ASSERT_TRUE(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1));
  EXPECT_EQ(driver::load_hard_state(stable)->term, Term{4});
}

TEST_F(Recovery, ReadsNoEntryThatTheSnapshotCovers) {
  struct DamagedLog final : LogStore {
    Result<LogSummary> open() override { return inner.open(); }
    Result<EntryView> read(IndexRange, std::size_t) const override {
      return fail(Errc::corrupt, "a wrong checksum");
    }
    Result<void> write(const LogBatch& batch) override { return inner.write(batch); }
    Result<void> truncate_prefix(LogIndex last) override { return inner.truncate_prefix(last); }
    MemoryLogStore inner;
  } damaged;
  ASSERT_TRUE(damaged.write({.entries = driver::entries_at(1, {1, 1, 1})}));
  ASSERT_TRUE(driver::save(stable, HardState{.term = {1}, .cluster = {7}}));
  store({{1}, {3}}, "s");
  EXPECT_TRUE(recover_cluster_with_nonce(config(), fsm, {damaged, stable, snapshots}, alone(), 1));
}

TEST_F(Recovery, FailsIfAReadOfTheLogReturnsNoEntry) {
  struct Forgetful final : LogStore {
    Result<LogSummary> open() override { return inner.open(); }
    Result<EntryView> read(IndexRange, std::size_t) const override { return EntryView{}; }
    Result<void> write(const LogBatch& batch) override { return inner.write(batch); }
    Result<void> truncate_prefix(LogIndex last) override { return inner.truncate_prefix(last); }
    MemoryLogStore inner;
  } log;
  ASSERT_TRUE(log.write({.entries = driver::entries_at(1, {1, 1, 1})}));
  const auto recover = [&] {
    return recover_cluster_with_nonce(config(), fsm, {log, stable, snapshots}, alone(), 1);
  };
  EXPECT_EQ(recover().error().code, Errc::log_not_found);
  store({{1}, {3}}, "s");  // the log is now only searched for the identity of the cluster
  EXPECT_EQ(recover().error().code, Errc::log_not_found);
}

// `proa serve` advises to replace a server whose data is corrupt.
TEST_F(Recovery, TellsANewerFormatFromDamage) {
  store({{1}, {3}}, "old");
  store({{1}, {5}}, "newer");
  ASSERT_TRUE(logs.write({.restart_after = LogPosition{{1}, {5}}}));
  EXPECT_EQ(recover_cluster_with_nonce(config(), fsm, stores(), alone(), 1).error().code,
            Errc::unsupported_protocol);
}

TEST_F(Recovery, FailsIfThereAreSnapshotsAndNoneCanBeRead) {
  store({{1}, {5}}, "corrupt");
  EXPECT_EQ(restore_newest(fsm, snapshots, *Config{}.logger).error().code, Errc::corrupt);
}

}  // namespace
}  // namespace proa
