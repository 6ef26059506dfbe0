#include "server/process/snapshot_thresholds.hpp"

#include <gtest/gtest.h>

#include <utility>

namespace proa::server {
namespace {

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;
using EntriesAndBytes = std::pair<std::uint64_t, std::uint64_t>;

EntriesAndBytes thresholds(StoredSizes sizes, const Settings& settings = {}) {
  ReloadableConfig config;
  set_snapshot_thresholds(config, settings, sizes);
  return {config.snapshot_threshold, config.snapshot_threshold_bytes};
}

TEST(SnapshotThresholds, GrowWithTheData) {
  EXPECT_EQ(thresholds({.data = 100, .disk = 4000 * kGiB}), EntriesAndBytes(200'000, kGiB));
  EXPECT_EQ(thresholds({.data = 2 * kGiB, .disk = 4000 * kGiB}),
            EntriesAndBytes(4'194'304, 8 * kGiB));
  EXPECT_EQ(thresholds({.data = 2 * kGiB}), EntriesAndBytes(4'194'304, 8 * kGiB));
}

TEST(SnapshotThresholds, CountEachCommandOfAnEntry) {
  const StoredSizes sizes{.applied = {.entries = 1000, .commands = 16'000}};
  EXPECT_EQ(thresholds(sizes).first, 12'500U);
  EXPECT_EQ(thresholds(sizes, {.snapshot_entries = 32}).first, 2U);
  EXPECT_EQ(thresholds(sizes, {.snapshot_entries = UINT64_MAX}).first, std::uint64_t{1} << 60);
  EXPECT_EQ(thresholds({.applied = {.entries = 7, .commands = 7}}, {.snapshot_entries = UINT64_MAX})
                .first,
            UINT64_MAX);
}

TEST(SnapshotThresholds, CountFromTheNewestStoredSnapshot) {
  using Counts = AppliedCounts;
  AppliedSinceSnapshot applied;
  EXPECT_EQ(applied.count(LogIndex{}, {10, 160}), (Counts{10, 160}));
  EXPECT_EQ(applied.count(LogIndex{10}, {10, 160}), Counts{});
  EXPECT_EQ(applied.count(LogIndex{10}, {15, 170}), (Counts{5, 10}));
}

TEST(SnapshotThresholds, KeepTheLogWithinASixteenthOfTheDisk) {
  EXPECT_EQ(thresholds({.data = 2 * kGiB, .disk = 8 * kGiB}).second, kGiB / 2);
}

TEST(SnapshotThresholds, LeaveTheBytesToRaftIfTheSettingsAskForEntries) {
  EXPECT_EQ(thresholds({}, {.snapshot_entries = 5'000'000}), EntriesAndBytes(5'000'000, 0));
  EXPECT_EQ(thresholds({}, {.trailing = 5'000'000}), EntriesAndBytes(200'000, 0));
}

TEST(SnapshotThresholds, AreCheckedEveryThirtyToSixtySeconds) {
  ReloadableConfig config;
  set_snapshot_thresholds(config, {.snapshot_entries = 1000}, {});
  EXPECT_EQ(config.snapshot_interval, std::chrono::seconds{30});
}

TEST(SnapshotThresholds, AreThoseOfTheSettings) {
  const Settings settings{.snapshot_entries = 0, .snapshot_bytes = 100 * kGiB};
  EXPECT_EQ(thresholds({.data = 2 * kGiB, .disk = 8 * kGiB}, settings),
            EntriesAndBytes(0, 100 * kGiB));
}

}  // namespace
}  // namespace proa::server
