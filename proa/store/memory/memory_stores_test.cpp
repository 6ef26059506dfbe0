#include <gtest/gtest.h>

#include <array>

#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_snapshot_store.hpp"
#include "proa/store/memory_stable_store.hpp"
#include "proa/testing/check/log_model.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {
namespace {

using testing::LogModel;
using testing::LogStep;
using testing::LogWorkload;

void expect_step(LogStore& log, const LogStep& step) {
  if (step.write) {
    ASSERT_TRUE(log.write(*step.write));
  } else {
    ASSERT_TRUE(log.truncate_prefix(*step.truncate_prefix));
  }
}

EntryView equal_commands(std::uint64_t first, std::uint64_t count, std::size_t bytes) {
  std::vector<NewEntry> entries;
  for (std::uint64_t i = 0; i < count; ++i) {
    entries.push_back(
        {.index = LogIndex{first + i}, .term = Term{1}, .data = bytes_of(std::string(bytes, 'x'))});
  }
  return EntryView{wire::encode_block(entries)};
}

TEST(MemoryLogStore, FindsTheOldestWriteWithinSomeBytesAlsoAfterRemovals) {
  const std::size_t one = equal_commands(1, 1, 100).encoded_bytes();
  MemoryLogStore log;
  for (const std::uint64_t first : {1U, 5U, 9U})
    ASSERT_TRUE(log.write({.entries = equal_commands(first, 4, 100)}));
  EXPECT_EQ(log.first_within(4 * one - 1), LogIndex{13});
  EXPECT_EQ(log.first_within(8 * one), LogIndex{5});
  ASSERT_TRUE(log.truncate_prefix({2}));
  ASSERT_TRUE(log.write({.truncate_from = LogIndex{7}, .entries = equal_commands(7, 1, 100)}));
  EXPECT_EQ(log.first_within(3 * one - 1), LogIndex{7});
  EXPECT_EQ(log.first_within(5 * one - 1), LogIndex{5});
  EXPECT_EQ(log.first_within(5 * one), LogIndex{3});
  EXPECT_EQ(log.first_within(UINT64_MAX), LogIndex{3});
}

// Goal: the store behaves like LogModel. Method: random steps; compare the summary and a random
// range after each.
TEST(MemoryLogStore, MatchesLogModelAfterEveryStep) {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    LogModel model;
    LogWorkload workload({.restart_percent = 3, .restart_back_percent = 30}, seed);
    Random random(seed);
    MemoryLogStore log;
    for (int i = 0; i < 200; ++i) {
      const LogStep step = workload.next(model);
      apply(model, step);
      expect_step(log, step);
      ASSERT_EQ(log.open().value(), model.summary());
      if (model.empty()) continue;
      const LogIndex from{random.between(model.first().value, model.last().value)};
      const LogIndex to{random.between(from.value, model.last().value + 2)};
      const std::size_t bytes_max = random.below(2000);
      ASSERT_EQ(log.read({from, to}, bytes_max).value(),
                model.entries({from, std::min(to, model.last())}).prefix(SIZE_MAX, bytes_max));
    }
  }
}

TEST(MemoryLogStore, ReadsAtLeastOneEntry) {
  MemoryLogStore log;
  ASSERT_TRUE(log.write({.entries = equal_commands(1, 5, 100)}));
  EXPECT_EQ(log.read({LogIndex{2}, LogIndex{5}}, 1).value().size(), 1U);
}

TEST(MemoryLogStore, RefusesToReadOutsideTheLog) {
  MemoryLogStore log;
  ASSERT_TRUE(log.write({.entries = equal_commands(1, 5, 10)}));
  ASSERT_TRUE(log.truncate_prefix(LogIndex{2}));
  for (const LogIndex outside : {LogIndex{0}, LogIndex{2}, LogIndex{6}}) {
    const auto read = log.read({outside, LogIndex{9}}, 1000);
    ASSERT_FALSE(read);
    EXPECT_EQ(read.error().code, Errc::log_not_found);
  }
}

TEST(MemoryStableStore, KeepsTheNewestValues) {
  MemoryStableStore stable;
  EXPECT_EQ(stable.get("term").value(), std::nullopt);
  ASSERT_TRUE(stable.set(std::vector<KeyValue>{{.key = "term", .value = bytes_of("1")}}));
  ASSERT_TRUE(stable.set(std::vector<KeyValue>{{.key = "term", .value = bytes_of("2")},
                                               {.key = "vote", .value = bytes_of("a")}}));
  EXPECT_EQ(stable.get("term").value(), bytes_of("2"));
  EXPECT_EQ(stable.get("vote").value(), bytes_of("a"));
}

SnapshotMeta meta_at(std::uint64_t term, std::uint64_t index) {
  return {.last = {.term = Term{term}, .index = LogIndex{index}}};
}

std::string state_of(const SnapshotStore& snapshots, const std::string& id) {
  auto opened = snapshots.open(id);
  if (!opened) return to_string(opened.error().code);
  std::string state(100, '\0');
  state.resize(opened->state->read(std::as_writable_bytes(std::span{state})).value());
  return state;
}

std::string save(SnapshotStore& snapshots, const SnapshotMeta& meta, std::string_view state) {
  auto sink = snapshots.create(meta).value();
  EXPECT_TRUE(sink->write(view_of(state)));
  EXPECT_TRUE(sink->close());
  EXPECT_TRUE(sink->close());
  EXPECT_TRUE(sink->cancel());
  return sink->id();
}

TEST(MemorySnapshotStore, ListsTheNewestFirstAndKeepsRetainOfThem) {
  MemorySnapshotStore snapshots(2);
  save(snapshots, meta_at(1, 90), "old");
  const std::string second = save(snapshots, meta_at(2, 10), "second");
  const std::string newest = save(snapshots, meta_at(2, 11), "newest");
  const auto list = snapshots.list().value();
  ASSERT_EQ(list.size(), 2U);
  EXPECT_EQ(list[0].id, newest);
  EXPECT_EQ(list[0].size, 6U);
  EXPECT_EQ(list[1].id, second);
  EXPECT_EQ(state_of(snapshots, newest), "newest");
}

TEST(MemorySnapshotStore, RemovesASnapshot) {
  MemorySnapshotStore snapshots(2);
  const std::string kept = save(snapshots, meta_at(1, 1), "kept");
  const std::string refused = save(snapshots, meta_at(2, 2), "refused");
  ASSERT_TRUE(snapshots.remove(refused));
  EXPECT_EQ(snapshots.list().value().size(), 1U);
  EXPECT_EQ(state_of(snapshots, kept), "kept");
  EXPECT_EQ(snapshots.remove(refused).error().code, Errc::snapshot_not_found);
}

TEST(MemorySnapshotStore, ListsOnlyClosedSnapshots) {
  MemorySnapshotStore snapshots;
  auto sink = snapshots.create(meta_at(1, 1)).value();
  ASSERT_TRUE(sink->write(view_of("half")));
  EXPECT_TRUE(snapshots.list().value().empty());
  ASSERT_TRUE(sink->cancel());
  ASSERT_TRUE(sink->close());
  EXPECT_TRUE(snapshots.list().value().empty());
  EXPECT_EQ(state_of(snapshots, sink->id()), "snapshot_not_found");
}

TEST(MemorySnapshotStore, OpensASnapshotForSeveralReaders) {
  MemorySnapshotStore snapshots;
  const std::string id = save(snapshots, meta_at(1, 1), "state");
  const auto first = snapshots.open(id).value();
  std::array<std::byte, 3> begin{};
  ASSERT_EQ(first.state->read(begin).value(), 3U);
  EXPECT_EQ(state_of(snapshots, id), "state");  // reads from the beginning
  std::array<std::byte, 10> rest{};
  EXPECT_EQ(first.state->read(rest).value(), 2U);
}

}  // namespace
}  // namespace proa
