#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/store/file_snapshot_store.hpp"
#include "proa/store/format/watched_files_test.hpp"

namespace proa {
namespace {

// A backup lists the snapshots on one thread while another one removes the old ones.
TEST(SnapshotList, SkipsASnapshotThatIsRemovedMeanwhile) {
  Watch watch;
  FileSnapshotStore snapshots{std::make_shared<WatchedFiles>(watch), "/data", {.retain = 1}};
  ASSERT_TRUE(snapshots.open());
  const auto old = snapshots.create({.last = {{1}, {3}}}).value();
  ASSERT_TRUE(old->close());
  const auto newest = snapshots.create({.last = {{1}, {5}}}).value();
  ASSERT_TRUE(newest->defer_removal() && newest->close());

  bool removed = false;
  watch.before_open = [&](const std::string& path) {
    if (path.ends_with(old->id() + "/meta.json") && !std::exchange(removed, true)) {
      EXPECT_TRUE(newest->close());
    }
  };
  const Result<std::vector<SnapshotMeta>> listed = snapshots.list();
  ASSERT_TRUE(removed);
  ASSERT_TRUE(listed) << to_string(listed.error());
  EXPECT_EQ(listed->at(0).id, newest->id());
}

TEST(SnapshotList, BeginsWithTheLaterOfTwoWithOneEndAfterAWrongClock) {
  Watch watch;
  std::int64_t clock = 946'684'800'000;  // in the year 2000
  FileSnapshotStore snapshots{
      std::make_shared<WatchedFiles>(watch), "/data", {.unix_milliseconds = [&] { return clock; }}};
  ASSERT_TRUE(snapshots.open());
  ASSERT_TRUE(snapshots.create({.last = {{1}, {3}}}).value()->close());
  clock = 1'800'000'000'000;
  ASSERT_TRUE(snapshots.create({.last = {{1}, {3}}}).value()->close());
  EXPECT_EQ(snapshots.list().value().at(0).id, "1-3-1800000000000");
}

TEST(SnapshotList, NamesThoseWhoseMetaFileIsDamagedOrMissing) {
  Watch watch;
  const auto files = std::make_shared<WatchedFiles>(watch);
  FileSnapshotStore snapshots{files, "/data", {.retain = 3}};
  ASSERT_TRUE(snapshots.open());
  for (const std::uint64_t index : {3U, 4U, 5U})
    ASSERT_TRUE(snapshots.create({.last = {{1}, {index}}}).value()->close());
  EXPECT_THAT(snapshots.unlisted().value(), ::testing::IsEmpty());

  ASSERT_TRUE(files->remove("/data/snapshots/1-4-1/meta.json"));
  ASSERT_TRUE(
      files->open("/data/snapshots/1-5-1/meta.json", OpenMode::create).value()->truncate(9));
  EXPECT_EQ(snapshots.list().value().size(), 1U);
  EXPECT_THAT(
      snapshots.unlisted().value(),
      ::testing::UnorderedElementsAre("/data/snapshots/1-4-1 has no meta.json",
                                      ::testing::StartsWith("/data/snapshots/1-5-1/meta.json: ")));
}

}  // namespace
}  // namespace proa
