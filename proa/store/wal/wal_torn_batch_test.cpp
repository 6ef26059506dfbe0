// Goal: open() reports what is left of a last batch, which may have been acknowledged.

#include "proa/store/wal/wal_damage_fixture_test.hpp"
#include "proa/store/wal/wal_segment.hpp"

namespace proa {
namespace {

constexpr std::uint64_t kSecondBatch = kFirstBatch + kBlock;

struct WalTornBatch : WalDamage {
  void write_after_one(const LogBatch& batch) {
    start();
    write(1, 1);
    ASSERT_TRUE(log_->write(batch));
    stop();
  }
  std::optional<LogIndex> reported() {
    restart();
    return opened_.value().torn_up_to;
  }
};

TEST_F(WalTornBatch, IsReportedAfterDamageToAnyOfItsBytes) {
  write_after_one({.entries = commands(2, 2, 10)});
  SimFileSystem files(disk_);
  const auto segment = store::find_segment(files, kDirectory, segments().front())->segment;
  const std::uint64_t body = store::read_batch(*segment, kSecondBatch)->header.bytes;
  for (std::uint64_t at = 0; at < store::kBatchHeaderBytes + body; ++at) {
    flip_bit(0, kSecondBatch + at);
    EXPECT_EQ(reported(), at < store::kBatchHeaderBytes ? kIndexUnknown : LogIndex{3}) << at;
    EXPECT_EQ(last(), LogIndex{1});
    stop();
    flip_bit(0, kSecondBatch + at);
  }
  EXPECT_EQ(reported(), std::nullopt);
}

TEST_F(WalTornBatch, NamesItsLastEntryAfterATruncationOrARestart) {
  write_after_one({.restart_after = LogPosition{{1}, {40}}, .entries = commands(41, 2, 10)});
  flip_bit(0, kSecondBatch + 90);
  EXPECT_EQ(reported(), LogIndex{42});
  ASSERT_TRUE(log_->write({.truncate_from = LogIndex{1}, .entries = commands(1, 1, 10, {2})}));
  flip_bit(0, kSecondBatch + 90);
  EXPECT_EQ(reported(), LogIndex{1});
}

TEST_F(WalTornBatch, IsReportedUntilTheNextWrite) {
  write_after_one({.entries = commands(2, 3, 3000)});
  flip_bit(0, kSecondBatch + 90);
  EXPECT_EQ(reported(), LogIndex{4});
  ASSERT_TRUE(files_->open(kDirectory + "/sync-failed", OpenMode::create));
  EXPECT_EQ(reported(), LogIndex{4});
  EXPECT_EQ(log_->counters().tails_copied, 1U);
  EXPECT_EQ(reported(), LogIndex{4});
  write(2, 2);
  EXPECT_EQ(reported(), std::nullopt);
}

TEST_F(WalTornBatch, IsNotAnOldBatchOfARecycledSegment) {
  start();
  write(1, kBatches + 1);
  ASSERT_TRUE(log_->truncate_prefix(LogIndex{kBatches}));
  prepare_all();
  write(kBatches + 2, 2 * kBatches + 2);
  ASSERT_EQ(log_->counters().rolls_into_recycled, 1U);
  EXPECT_EQ(reported(), std::nullopt);
}

}  // namespace
}  // namespace proa
