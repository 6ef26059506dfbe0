// Logs on a disk that has no space left, although FileSystem::free_bytes may report some.

#include "proa/store/detail/wal_damage_fixture_test.hpp"

namespace proa {
namespace {

class WalOnFullDisk : public WalDamage {
 protected:
  void leave_free(std::uint64_t bytes) {
    disk_->options().capacity_bytes = disk_->bytes_used() + bytes;
  }
  void free_space() { disk_->options().capacity_bytes = UINT64_MAX; }
  bool has_sync_failed() { return files_->exists(kDirectory + "/sync-failed").value(); }
  ::testing::AssertionResult prepares() {
    Result<bool> more = true;
    while (more && *more)
      more = log_->prepare();
    if (more) return ::testing::AssertionSuccess();
    return ::testing::AssertionFailure() << more.error().detail;
  }
};

TEST_F(WalOnFullDisk, GoesOnWithoutAFooter) {
  start();
  write(1, kBatches);
  prepare_all();
  leave_free(0);
  disk_->options().reported_free = 0;
  write(kBatches + 1, kBatches + 9);  // to the spare

  ASSERT_TRUE(prepares());
  EXPECT_TRUE(log_->is_full());
  EXPECT_FALSE(has_sync_failed());
  write(kBatches + 10, kBatches + 10);
  restart();
  ASSERT_TRUE(prepares());
  EXPECT_EQ(log_->counters().footers, 0U);

  free_space();
  restart();
  ASSERT_TRUE(prepares());
  EXPECT_EQ(log_->counters().footers, 1U);
  EXPECT_EQ(log_->read({{1}, {kBatches + 10}}, SIZE_MAX).value().size(), kBatches + 10);
}

TEST_F(WalOnFullDisk, StopsAfterAFailedSyncOfAFooter) {
  start();
  write(1, kBatches + 1);
  disk_->fail_after(1, testing::DiskFault::Kind::sync_error);
  EXPECT_FALSE(prepares());
  EXPECT_FALSE(log_->write({.entries = commands(kBatches + 2, 1, 10)}));
}

TEST_F(WalOnFullDisk, TriesAgainToPrepareASpare) {
  start();
  write(1, 3);
  disk_->fail_after(1, testing::DiskFault::Kind::io_error);  // the file cannot be created
  ASSERT_TRUE(prepares());
  leave_free(kBlock);
  ASSERT_TRUE(prepares());
  EXPECT_FALSE(has_sync_failed());

  free_space();
  ASSERT_TRUE(prepares());
  write(4, kBatches + 1);
  EXPECT_EQ(log_->counters().rolls_unprepared, 0U);
}

TEST_F(WalOnFullDisk, StopsWhenAWriteNeedsASegmentThatDoesNotFit) {
  start();
  leave_free(kBlock);
  write(1, kBatches);
  ASSERT_TRUE(prepares());
  const auto written = log_->write({.entries = commands(kBatches + 1, 1, 10)});
  ASSERT_FALSE(written);
  EXPECT_TRUE(contains(written.error().detail, "no space left")) << written.error().detail;
  EXPECT_FALSE(log_->prepare());
}

}  // namespace
}  // namespace proa
