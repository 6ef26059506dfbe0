// Logs with larger blocks and segments than the minimum.

#include "proa/base/checksum.hpp"
#include "proa/store/wal/wal_damage_fixture_test.hpp"

namespace proa {
namespace {

class WalSizes : public WalDamage {
 protected:
  std::vector<std::string> spares() {
    SimFileSystem files(disk_);
    std::vector<std::string> paths;
    const auto entries = files.list(kDirectory);
    for (const DirectoryEntry& entry : *entries) {
      if (entry.name.ends_with(".spare")) paths.push_back(kDirectory + "/" + entry.name);
    }
    return paths;
  }
  std::uint64_t bytes_written(Fn<void()> action) {
    std::uint64_t bytes = 0;
    files_->set_on_change(
        [&](const testing::DiskOperation& operation) { bytes += operation.bytes; });
    action();
    files_->set_on_change(nullptr);
    return bytes;
  }
};

// With a damaged first copy the block size is unknown, and the second copy is one block after it.
TEST_F(WalSizes, FindsTheSecondHeaderWithEveryBlockSize) {
  for (const std::uint64_t factor : {1U, 2U, 8U}) {
    disk_ = std::make_shared<SimDisk>(testing::SimDiskOptions{}, factor);
    disk_->options().block_bytes = factor * kBlock;
    segment_bytes_ = factor * WalOptions::kSegmentBytesMin;
    start();
    write(1, 3);
    stop();
    flip_bit(0, 9);
    start();
    ASSERT_TRUE(opened_) << opened_.error().detail;
    EXPECT_EQ(last(), LogIndex{3});
    stop();
  }
}

TEST_F(WalSizes, StoresEntriesThatAreAlikeShort) {
  start();
  const EntryView entries = commands(1, 300, 10);
  ASSERT_GT(entries.encoded_bytes(), 5 * kBlock);
  ASSERT_TRUE(log_->write({.entries = entries}));
  EXPECT_EQ(log_->counters().written_bytes, kBlock);
  stop();
  start();
  EXPECT_EQ(log_->read({{1}, {300}}, SIZE_MAX).value(), entries);
}

TEST_F(WalSizes, ShortensEntriesOnlyIfThatSavesABlock) {
  start();
  const auto stores_whole = [&](const EntryView& entries) {
    EXPECT_TRUE(log_->write({.entries = entries}));
    const std::vector<std::byte> stored = content(0);
    return text_of(ByteView{stored}).find(text_of(entries.back().head)) != std::string_view::npos;
  };
  EXPECT_TRUE(stores_whole(commands(1, 16, 256)));
  EXPECT_EQ(log_->counters().written_bytes, 2 * kBlock);
  EXPECT_FALSE(stores_whole(commands(17, 15, 256)));
  EXPECT_EQ(log_->counters().written_bytes, 3 * kBlock);
}

// One copy may have the old format still, after a crash.
TEST_F(WalSizes, RaisesTheFormatOfTheNewestSegmentOnlyWithItsFirstBatch) {
  start();
  write(1, 3);
  const auto headers = [&] {
    std::vector<std::byte> bytes = content(0);
    bytes.resize(2 * kBlock);
    return bytes;
  };
  const std::vector<std::byte> raised = headers();
  std::vector<std::byte> older(raised.begin(), raised.begin() + store::kSegmentHeaderBytes);
  older[4] = std::byte{1};
  const ByteView checked = ByteView{older}.first(older.size() - 4);
  std::ranges::copy(little_endian(crc32c(checked)), older.end() - 4);
  for (const std::vector<std::uint64_t>& copies : {std::vector{kBlock}, {0}, {0, kBlock}}) {
    stop();
    for (const std::uint64_t offset : copies)
      overwrite(0, offset, older);
    const std::vector<std::byte> before = content(0);
    start();
    EXPECT_EQ(content(0), before);
    write(last().value + 1, last().value + 1);
    EXPECT_EQ(headers(), raised);
  }
}

TEST_F(WalSizes, RefusesSegmentsOutOfRange) {
  for (const std::uint64_t bytes : {std::uint64_t{0}, WalOptions::kSegmentBytesMax + 1}) {
    segment_bytes_ = bytes;
    start();
    ASSERT_FALSE(opened_);
    EXPECT_EQ(opened_.error().code, Errc::invalid_config);
    stop();
  }
}

// The search for later batches takes several reads.
TEST_F(WalSizes, RemovesADamagedLastBatchOfALargeSegment) {
  segment_bytes_ = std::uint64_t{4} << 20;
  start();
  write(1, 3);
  stop();
  flip_bit(0, kFirstBatch + 2 * kBlock + 90);
  start();
  ASSERT_TRUE(opened_) << opened_.error().detail;
  EXPECT_EQ(last(), LogIndex{2});
}

TEST_F(WalSizes, ShortensSparesWhenSegmentsBecomeSmaller) {
  segment_bytes_ = 4 * WalOptions::kSegmentBytesMin;
  start();
  ASSERT_TRUE(log_->write({.entries = commands(1, 1, 3 * WalOptions::kSegmentBytesMin)}));
  prepare_all();
  ASSERT_EQ(spares().size(), 1U);
  stop();
  segment_bytes_ = WalOptions::kSegmentBytesMin;
  start();
  ASSERT_TRUE(opened_);
  ASSERT_EQ(spares().size(), 1U);
  SimFileSystem files(disk_);
  const auto spare = files.open(spares().front(), OpenMode::read);
  EXPECT_LE((*spare)->size().value(), WalOptions::kSegmentBytesMin);
}

// Given a log that fills five segments between two removals, then it keeps as many for the next
// time. Once it needs fewer, it keeps three more than it needs.
TEST_F(WalSizes, AreKeptInTheNumberThatWasNeededLately) {
  constexpr std::uint64_t kBatches = 13;  // in each segment
  segment_bytes_ = WalOptions::kSegmentBytesMin;
  start();
  write(1, 5 * kBatches + 1);
  ASSERT_TRUE(log_->truncate_prefix(LogIndex{5 * kBatches}));
  prepare_all();
  EXPECT_EQ(spares().size(), 5U);

  write(5 * kBatches + 2, 6 * kBatches + 1);
  ASSERT_TRUE(log_->truncate_prefix(LogIndex{6 * kBatches}));
  prepare_all();
  EXPECT_EQ(log_->counters().rolls_into_recycled, 1U);
  EXPECT_EQ(spares().size(), 4U);
}

// Given removals at equal distances, which are no multiple of a segment, then the log deletes no
// segment that it would have to create again.
TEST_F(WalSizes, AreNotDeletedUnderAnEvenLoad) {
  segment_bytes_ = WalOptions::kSegmentBytesMin;
  for (const std::uint64_t distance : {10U, 17U, 25U, 38U, 41U}) {
    for (const std::uint64_t trailing : {1U, 7U}) {
      disk_ = std::make_shared<SimDisk>(testing::SimDiskOptions{}, distance);
      start();
      for (std::uint64_t index = 1; index <= 14 * distance; ++index) {
        write(index, index);
        if (index % distance == 0) {
          ASSERT_TRUE(log_->truncate_prefix(LogIndex{index - trailing}));
        }
        prepare_all();
      }
      EXPECT_EQ(log_->counters().removed, 0U) << distance << " entries, trailing " << trailing;
      stop();
    }
  }
}

TEST_F(WalSizes, AreFreedWhenTheDiskFills) {
  constexpr std::uint64_t kBatches = 13;
  segment_bytes_ = WalOptions::kSegmentBytesMin;
  start();
  write(1, 5 * kBatches + 1);
  ASSERT_TRUE(log_->truncate_prefix(LogIndex{5 * kBatches}));
  prepare_all();
  ASSERT_EQ(spares().size(), 5U);
  restart();
  prepare_all();
  ASSERT_EQ(spares().size(), 5U);
  disk_->options().reported_free = 10 * WalOptions::kSegmentBytesMin;
  prepare_all();
  EXPECT_EQ(spares().size(), 2U);
}

TEST_F(WalSizes, StartWithoutZeros) {
  segment_bytes_ = std::uint64_t{8} << 20;
  files_ = std::make_shared<SimFileSystem>(disk_);
  Wal log(files_, kDirectory, {.segment_bytes = segment_bytes_});
  EXPECT_EQ(bytes_written([&] { ASSERT_TRUE(log.open()); }), 2 * kBlock);  // the header
  EXPECT_GE(disk_->bytes_used(), segment_bytes_);
}

// Each block gets its zeros at most once, and none lie beyond the segment.
TEST_F(WalSizes, GetZerosAheadOfSmallBatches) {
  segment_bytes_ = std::uint64_t{8} << 20;
  start();
  EXPECT_EQ(bytes_written([&] { write(1, 1); }), 49 * kBlock);
  EXPECT_EQ(bytes_written([&] { write(2, 49); }), 48 * kBlock);
  EXPECT_EQ(bytes_written([&] { write(50, 50); }), 49 * kBlock);
  const std::uint64_t batches = segment_bytes_ / kBlock - 3;
  write(51, batches);
  EXPECT_EQ(log_->counters().rolls, 1U);
  EXPECT_EQ(log_->counters().zero_bytes, (batches + 1 - 42) * kBlock);  // 42 batches had none
  EXPECT_EQ(content(0).size(), segment_bytes_);
  EXPECT_EQ(bytes_written([&] { prepare_all(); }), 0U);
  EXPECT_EQ(spares().size(), 1U);
  const std::uint64_t zeros = log_->counters().zero_bytes;
  write(batches + 1, batches + 1);  // to the next segment
  EXPECT_EQ(log_->counters().zero_bytes - zeros, 48 * kBlock);
}

TEST_F(WalSizes, GetZerosOnlyAfterTheLogWhenItIsOpenedAgain) {
  segment_bytes_ = std::uint64_t{8} << 20;
  start();
  write(1, 10);
  restart();
  write(11, 60);
  EXPECT_EQ(log_->counters().zero_bytes, 2 * 48 * kBlock);
  restart();
  EXPECT_EQ(log_->read({{1}, {60}}, SIZE_MAX).value().size(), 60U);
}

// Also if the log was opened again while the recycled file waited.
TEST_F(WalSizes, GetNoZerosWhenRecycled) {
  for (const bool restarts : {false, true}) {
    disk_ = std::make_shared<SimDisk>(testing::SimDiskOptions{}, 1);
    start();
    write(1, kBatches + 1);
    ASSERT_TRUE(log_->truncate_prefix(LogIndex{kBatches}));
    prepare_all();
    if (restarts) restart();
    write(kBatches + 2, 2 * kBatches);
    ASSERT_EQ(log_->counters().rolls_into_recycled, 1U);
    EXPECT_EQ(bytes_written([&] { write(2 * kBatches + 1, 2 * kBatches + 10); }), 10 * kBlock);
    stop();
  }
}

TEST_F(WalSizes, AreRecycledBeforeAReservedFileIsUsed) {
  start();
  write(1, kBatches + 2);
  prepare_all();
  ASSERT_EQ(spares().size(), 1U);
  ASSERT_TRUE(log_->truncate_prefix(LogIndex{kBatches}));
  prepare_all();
  write(kBatches + 3, 2 * kBatches);
  EXPECT_EQ(log_->counters().rolls_into_recycled, 1U);
}

// A large batch would overwrite them at once.
TEST_F(WalSizes, GetZerosOnlyWhileMostBatchesAreSmall) {
  constexpr std::size_t kLarge = 200'000;
  segment_bytes_ = std::uint64_t{8} << 20;
  start();
  for (std::uint64_t i = 1; i < 10; i += 2) {
    ASSERT_TRUE(log_->write({.entries = commands(i, 1, kLarge)}));
    write(i + 1, i + 1);
  }
  EXPECT_EQ(log_->counters().zero_bytes, 0U);
  write(11, 30);
  EXPECT_EQ(log_->counters().zero_bytes, 48 * kBlock);
  ASSERT_TRUE(log_->write({.entries = commands(31, 1, kLarge)}));
  EXPECT_EQ(log_->counters().zero_bytes, 48 * kBlock);
  ASSERT_TRUE(log_->write({.entries = commands(32, 1, std::size_t{7} << 20)}));  // after a seal
  EXPECT_EQ(log_->counters().rolls, 2U);
  EXPECT_EQ(log_->counters().zero_bytes, 48 * kBlock);
}

// Also if the log needs the next segment before it was prepared.
TEST_F(WalSizes, HaveSpaceButNoZerosForLargeBatches) {
  constexpr std::size_t kBatchBytes = std::size_t{1} << 20;
  segment_bytes_ = std::uint64_t{8} << 20;
  start();
  for (std::uint64_t i = 1; i <= 5; ++i)
    ASSERT_TRUE(log_->write({.entries = commands(i, 1, kBatchBytes)}));
  EXPECT_EQ(bytes_written([&] { prepare_all(); }), 0U);
  ASSERT_EQ(spares().size(), 1U);
  for (std::uint64_t i = 6; i <= 20; ++i)
    ASSERT_TRUE(log_->write({.entries = commands(i, 1, kBatchBytes)}));
  EXPECT_EQ(log_->counters().rolls_unprepared, 1U);
  EXPECT_EQ(log_->counters().zero_bytes, 0U);
  restart();
  EXPECT_EQ(last(), LogIndex{20});
}

TEST_F(WalSizes, GetAllZerosWhereNoSpaceCanBeReserved) {
  disk_->options().reserves = false;
  segment_bytes_ = std::uint64_t{4} << 20;
  start();
  EXPECT_EQ(bytes_written([&] { write(1, 1); }), kBlock);
  ASSERT_TRUE(log_->write({.entries = commands(2, 1, std::size_t{1} << 20)}));
  EXPECT_EQ(bytes_written([&] { prepare_all(); }), segment_bytes_);
  EXPECT_EQ(spares().size(), 1U);
}

// The newest segment, its successor and two spares must leave room for data.
TEST_F(WalSizes, AreSmallOnASmallDisk) {
  disk_->options().reported_capacity = std::uint64_t{400} << 20;
  segment_bytes_ = std::uint64_t{64} << 20;
  start();
  write(1, 3);
  EXPECT_LT(disk_->bytes_used(), std::uint64_t{8} << 20);
}

// What is left of the newest segment serves terms and compaction, which frees space.
TEST_F(WalSizes, AreFullWhileTheNextSegmentHasNoSpace) {
  start();
  disk_->options().reported_free = WalOptions::kSegmentBytesMin;
  prepare_all();
  EXPECT_FALSE(log_->is_full());
  write(1, 9);
  EXPECT_TRUE(log_->is_full()) << "before prepare(): a snapshot may occupy its lane";
  prepare_all();
  EXPECT_TRUE(log_->is_full());
  write(10, 11);
  disk_->options().reported_free = 2 * WalOptions::kSegmentBytesMin;
  EXPECT_FALSE(log_->is_full());
}

TEST_F(WalSizes, HaveSpaceForWhatFitsIntoTheSegmentASpareOrTheDisk) {
  constexpr std::uint64_t kSegment = WalOptions::kSegmentBytesMin;
  start();
  disk_->options().reported_free = 0;
  EXPECT_TRUE(log_->has_space_for(kSegment / 2));
  write(1, 4);
  EXPECT_TRUE(log_->has_space_for(100));
  EXPECT_FALSE(log_->has_space_for(kSegment / 2));

  disk_->options().reported_free = 3 * kSegment;
  EXPECT_TRUE(log_->has_space_for(kSegment));
  EXPECT_FALSE(log_->has_space_for(kSegment + 1));

  prepare_all();
  disk_->options().reported_free = 0;
  EXPECT_TRUE(log_->has_space_for(3 * kSegment / 4));
  EXPECT_FALSE(log_->has_space_for(kSegment));
}

// The damage shows that the second part does not come from the disk.
TEST_F(WalSizes, ReadABatchOnceThatIsReadInParts) {
  start();
  write(1, 1);
  ASSERT_TRUE(log_->write({.entries = commands(2, 10, 3000)}));
  write(12, 12);
  const IndexRange all{{2}, {12}};
  const auto first = log_->read(all, 12'000);
  ASSERT_TRUE(first);
  ASSERT_EQ(first->last_index(), LogIndex{4});
  flip_bit(0, kFirstBatch + kBlock + 200);
  EXPECT_TRUE(log_->read({{5}, {12}}, SIZE_MAX));
  EXPECT_FALSE(log_->read(all, SIZE_MAX)) << "it is not kept after its last entry was read";
}

TEST_F(WalSizes, DecodeOnlyThePartOfABatchThatIsRead) {
  start();
  const EntryView entries = commands(1, 300, 10);
  ASSERT_TRUE(log_->write({.entries = entries}));
  for (const std::uint64_t first : {1U, 11U, 291U, 101U}) {
    const IndexRange range{{first}, {first + 9}};
    const EntryView part = log_->read(range, SIZE_MAX).value();
    EXPECT_TRUE(part == entries.sub(range)) << first;
    EXPECT_EQ(part.runs().front().block->entries.size(), 10U) << first;
  }
}

TEST_F(WalSizes, ReadABatchOnceForEachOfFourFollowers) {
  start();
  for (std::uint64_t batch = 0; batch < 5; ++batch)
    ASSERT_TRUE(log_->write({.entries = commands(10 * batch + 1, 10, 100)}));
  const auto read = [&](std::uint64_t index) { return log_->read({{index}, {index}}, SIZE_MAX); };
  for (std::uint64_t batch = 0; batch < 5; ++batch) {
    ASSERT_TRUE(read(10 * batch + 1));
    flip_bit(0, kFirstBatch + batch * kBlock + 200);
  }
  EXPECT_FALSE(read(2)) << "the fifth batch took its place";
  for (const std::uint64_t part : {2U, 10U}) {
    for (std::uint64_t batch = 4; batch > 0; --batch)
      EXPECT_TRUE(read(10 * batch + part)) << batch;
  }
}

TEST_F(WalSizes, TellWhichEntriesFitAnAmountOfBytes) {
  segment_bytes_ = WalOptions::kSegmentBytesMin;
  start();
  write(1, 40);  // 13 in each segment
  EXPECT_EQ(log_->first_within(0), LogIndex{40});
  EXPECT_EQ(log_->first_within(UINT64_MAX), LogIndex{1});
  const LogIndex first = log_->first_within(20 * kBlock);
  EXPECT_GE(first, LogIndex{20});
  EXPECT_LE(first, LogIndex{25});
  ASSERT_TRUE(log_->truncate_prefix(LogIndex{30}));
  EXPECT_EQ(log_->first_within(20 * kBlock), LogIndex{31});
  stop();
  start();
  EXPECT_GE(log_->first_within(5 * kBlock), LogIndex{34});
  EXPECT_LE(log_->first_within(5 * kBlock), LogIndex{38});
}

TEST_F(WalSizes, AreReportedAndFallWhenEntriesAreRemoved) {
  segment_bytes_ = WalOptions::kSegmentBytesMin;
  start();
  EXPECT_EQ(log_->bytes(), 0U);
  write(1, 40);  // 13 in each segment
  const std::uint64_t all = log_->bytes();
  EXPECT_GE(all, 39 * kBlock);
  ASSERT_TRUE(log_->truncate_prefix(LogIndex{30}));
  EXPECT_LE(log_->bytes(), all - 26 * kBlock);
  EXPECT_GE(log_->bytes(), 9 * kBlock);
}

}  // namespace
}  // namespace proa
