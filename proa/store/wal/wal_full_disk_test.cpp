// Logs on a disk that has no space left, although FileSystem::free_bytes may report some.

#include "proa/store/wal/wal_damage_fixture_test.hpp"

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

// The kernel takes the pages of a failed sync for clean, so it may drop them during the next start.
TEST(WalAfterAFailedSync, ReportsOnlyWhatItHasCopied) {
  const auto disk = std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1);
  const auto entry = [](std::uint64_t index) {
    const NewEntry made{.index = {index}, .term = {1}, .data = bytes_of("x")};
    return LogBatch{.entries = EntryView{wire::encode_block(std::span{&made, 1})}};
  };
  {
    const auto files = std::make_shared<testing::SimFileSystem>(disk);
    Wal log(files, "/log", {.segment_bytes = 65536, .seed = 1});
    ASSERT_TRUE(log.open() && log.write(entry(1)));
    disk->fail_after(1, testing::DiskFault::Kind::sync_error);
    ASSERT_FALSE(log.write(entry(2)));
  }
  const auto files = std::make_shared<testing::SimFileSystem>(disk);
  files->set_on_change([&](const testing::DiskOperation& operation) {
    if (operation.path.ends_with("tail.copy")) disk->drop_lost_pages();
  });
  Wal log(files, "/log", {.segment_bytes = 65536, .seed = 2});
  EXPECT_EQ(log.open().value().log.entries.last, LogIndex{1});
}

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

TEST_F(WalOnFullDisk, KeepsNothingOfAnOversizedBatchThatDoesNotFit) {
  for (const bool reserves : {true, false}) {
    disk_ = std::make_shared<SimDisk>(testing::SimDiskOptions{.reserves = reserves}, 1);
    start();
    write(1, 3);
    const std::uint64_t used = disk_->bytes_used();
    leave_free(std::uint64_t{3} << 19);
    ASSERT_FALSE(log_->write({.entries = commands(4, 1, std::size_t{2} << 20)}));
    EXPECT_EQ(disk_->bytes_used(), used);
    EXPECT_EQ(segments().size(), 1U);

    restart();
    ASSERT_TRUE(opened_) << opened_.error().detail;
    EXPECT_EQ(last(), LogIndex{3});
    write(4, 4);
    stop();
  }
}

// Given a segment without reserved space, in which a part of an oversized batch has filled the
// disk.
TEST_F(WalOnFullDisk, StartsAfterATornOversizedBatch) {
  start();
  write(1, 3);
  ASSERT_TRUE(log_->write({.entries = commands(4, 1, std::size_t{1} << 20)}));
  {
    const auto torn = files_->open(path(1), OpenMode::write).value();
    ASSERT_TRUE(torn->truncate(std::uint64_t{1} << 19));
    ASSERT_TRUE(torn->sync());
    ASSERT_TRUE(files_->open(kDirectory + "/sync-failed", OpenMode::create));
  }
  leave_free(0);

  restart();
  ASSERT_TRUE(opened_) << opened_.error().detail;
  EXPECT_EQ(last(), LogIndex{3});
  EXPECT_EQ(content(1).size(), kFirstBatch + kBlock) << "with the header of that batch";
  write(4, 6);
  stop();
  disk_->lose_everything_unsynced();
  start();
  EXPECT_EQ(log_->read({{1}, {6}}, SIZE_MAX).value().size(), 6U);
}

// A later write would extend a short block, and a power cut could then tear the batch in it.
TEST_F(WalOnFullDisk, CompletesTheLastBlockOfASegmentThatGrows) {
  start();
  write(1, 1);
  ASSERT_TRUE(files_->open(path(0), OpenMode::write).value()->truncate(kFirstBatch + kBlock / 2));
  restart();
  EXPECT_EQ(last(), LogIndex{1});
  EXPECT_EQ(content(0).size(), kFirstBatch + kBlock);
}

TEST_F(WalOnFullDisk, CopiesOnlyTheBatchesOfASegmentAndKeepsItsSpace) {
  for (const bool reserves : {true, false}) {
    disk_ = std::make_shared<SimDisk>(testing::SimDiskOptions{.reserves = reserves}, 1);
    start();
    write(1, 3);
    disk_->fail_after(1, testing::DiskFault::Kind::sync_error);
    ASSERT_FALSE(log_->write({.entries = commands(4, 1, 10)}));
    leave_free(0);

    restart();
    ASSERT_TRUE(opened_) << opened_.error().detail;
    EXPECT_EQ(log_->counters().tails_copied, 1U);
    EXPECT_EQ(content(0).size(), segment_bytes_);
    stop();
  }
}

// Goal: the copy is safe at every point. Method: end the start before each of its operations, cut
// the power in several ways, and read the acknowledged entries.
TEST_F(WalOnFullDisk, KeepsItsEntriesIfThePowerIsCutDuringTheCopy) {
  constexpr std::uint64_t kOperationsMax = 16;
  for (std::uint64_t seed = 0; seed < 20 * kOperationsMax; ++seed) {
    SCOPED_TRACE(seed);
    const bool reserves = seed / kOperationsMax % 2 == 0;
    disk_ = std::make_shared<SimDisk>(testing::SimDiskOptions{.reserves = reserves}, seed);
    start();
    write(1, 3);
    disk_->fail_after(1, testing::DiskFault::Kind::sync_error);
    ASSERT_FALSE(log_->write({.entries = commands(4, 1, 10)}));
    stop();
    files_ = std::make_shared<SimFileSystem>(disk_);
    files_->crash_after(1 + seed % kOperationsMax);
    const bool has_opened = Wal(files_, kDirectory, {segment_bytes_}).open().has_value();
    ASSERT_LE(files_->operations(), kOperationsMax);
    stop();
    disk_->cut_power();

    start();
    ASSERT_TRUE(opened_) << opened_.error().detail;
    EXPECT_GE(last(), LogIndex{has_opened ? 4U : 3U});
    EXPECT_EQ(log_->read({{1}, last()}, SIZE_MAX).value().size(), last().value);
    stop();
  }
}

}  // namespace
}  // namespace proa
