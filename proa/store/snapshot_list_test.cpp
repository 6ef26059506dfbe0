// A backup lists the snapshots on one thread while another one removes the old ones.

#include <gtest/gtest.h>

#include "proa/store/detail/watched_files_test.hpp"
#include "proa/store/file_snapshot_store.hpp"

namespace proa {
namespace {

TEST(SnapshotList, SkipsASnapshotThatIsRemovedMeanwhile) {
  Watch watch;
  FileSnapshotStore snapshots{std::make_shared<WatchedFiles>(watch), "/data", {.retain = 1}};
  ASSERT_TRUE(snapshots.open());
  const auto old = snapshots.create({.last = {{1}, {3}}}).value();
  ASSERT_TRUE(old->close());
  const auto newest = snapshots.create({.last = {{1}, {5}}}).value();
  ASSERT_TRUE(newest->close_and_keep_old());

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

}  // namespace
}  // namespace proa
