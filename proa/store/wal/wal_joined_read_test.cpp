// Small batches that lie side by side share one read of the file.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/base/checksum.hpp"
#include "proa/store/format/watched_files_test.hpp"
#include "proa/store/wal.hpp"
#include "proa/store/wal/wal_read.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {
namespace {

using ::testing::HasSubstr;

constexpr std::uint64_t kSmallBatch = 4096;  // one batch here
constexpr std::uint64_t kJoined = store::kJoinedBytesMax / kSmallBatch;

EntryView numbered_commands(IndexRange range, Term term) {
  std::vector<NewEntry> entries;
  for (LogIndex index = range.first; index <= range.last; index = next(index))
    entries.push_back({.index = index, .term = term, .data = bytes_of(to_string(index))});
  return EntryView{wire::encode_block(entries)};
}

/// Batch n has the entries 2n + 1 and 2n + 2.
class WalJoinedRead : public ::testing::Test {
 protected:
  static constexpr IndexRange kAll{{1}, {2 * (3 * kJoined + 1)}};

  WalJoinedRead() {
    EXPECT_TRUE(log_.open());
    write(kAll, Term{1});
  }
  void write(IndexRange range, Term term) {
    for (LogIndex first = range.first; first < range.last; first = first + 2)
      EXPECT_TRUE(log_.write({.entries = numbered_commands({first, next(first)}, term)}));
  }
  static std::uint64_t offset_of(std::uint64_t batch) { return (2 + batch) * kSmallBatch; }
  std::vector<std::byte> block_at(std::uint64_t offset) const {
    std::vector<std::byte> bytes(kSmallBatch);
    const auto file = files_->open(segment_, OpenMode::read).value();
    EXPECT_EQ(file->read_at(offset, bytes).value(), kSmallBatch);
    return bytes;
  }
  /// With valid checksums, as far as the block has the entries.
  void change_header(std::uint64_t batch, Fn<void(store::BatchHeader&)> change) {
    const std::uint32_t seed = store::crc_seed(store::decode_segment_header(block_at(0)).value());
    const std::vector<std::byte> block = block_at(offset_of(batch));
    store::BatchHeader header = store::decode_batch_header(block, seed).value();
    change(header);
    const ByteView body = ByteView{block}.subspan(store::kBatchHeaderBytes);
    header.chain = crc32c(body.first(std::min<std::size_t>(body.size(), header.bytes)),
                          store::begin_chain(header));
    ASSERT_TRUE(disk_->damage(segment_, offset_of(batch), store::encode(header, seed)));
  }
  /// With valid checksums.
  void change_body(std::uint64_t batch, const std::string& body) {
    ASSERT_TRUE(
        disk_->damage(segment_, offset_of(batch) + store::kBatchHeaderBytes, view_of(body)));
    change_header(batch, [&](store::BatchHeader& header) { header.bytes = body.size(); });
  }
  /// The entries before batch 5 and after it stay readable.
  void expect_damage_in_batch_5(const std::string& why) {
    const Result<EntryView> all = log_.read(kAll, SIZE_MAX);
    ASSERT_FALSE(all);
    EXPECT_EQ(all.error().code, Errc::corrupt);
    EXPECT_THAT(all.error().detail, HasSubstr("at offset " + std::to_string(offset_of(5))));
    EXPECT_THAT(all.error().detail, HasSubstr("entry 11: " + why));
    EXPECT_TRUE(log_.read(kAll, 1).value() == numbered_commands({{1}, {1}}, Term{1}));
    for (const IndexRange range : {IndexRange{{1}, {10}}, IndexRange{{13}, kAll.last}})
      EXPECT_TRUE(log_.read(range, SIZE_MAX).value() == numbered_commands(range, Term{1}));
  }

  std::string segment_ = "/log/" + store::segment_name(1, LogIndex{1});
  std::shared_ptr<testing::SimDisk> disk_ =
      std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1);
  Watch watch_;
  std::shared_ptr<FileSystem> files_ = std::make_shared<WatchedFiles>(watch_, disk_);
  Wal log_{files_, "/log", WalOptions{.segment_bytes = std::uint64_t{1} << 20, .seed = 1}};
};

TEST_F(WalJoinedRead, ReadsTheFileOnceForManyBatches) {
  watch_.reads = 0;
  const EntryView entries = log_.read(kAll, SIZE_MAX).value();
  EXPECT_TRUE(entries == numbered_commands(kAll, Term{1}));
  EXPECT_EQ(watch_.reads, 4U);  // the last batch is read alone
  EXPECT_EQ(entries.runs().size(), 4U);
}

TEST_F(WalJoinedRead, KeepsNoMemoryForTheUnusedBytesOfBlocks) {
  const EntryView entries = log_.read(kAll, SIZE_MAX).value();
  std::size_t owned = 0;
  for (const EntryRun& run : entries.runs())
    owned += run.block->owners.at(0).size();
  EXPECT_EQ(owned, entries.encoded_bytes());
}

TEST_F(WalJoinedRead, GoesOnWithinJoinedBatchesWithoutAnotherRead) {
  watch_.reads = 0;
  EntryView entries;
  while (entries.last_index() < kAll.last)
    entries.append(log_.read({next(entries.last_index()), kAll.last}, 250).value());
  EXPECT_TRUE(entries == numbered_commands(kAll, Term{1}));
  EXPECT_EQ(watch_.reads, 4U);
}

TEST_F(WalJoinedRead, ReturnsNoEntryThatWasTruncatedAfterAnEarlierRead) {
  ASSERT_EQ(log_.read(kAll, 1).value().size(), 1U);  // the log keeps the joined batches
  const LogIndex cut{6};
  ASSERT_TRUE(
      log_.write({.truncate_from = cut, .entries = numbered_commands({cut, cut}, Term{2})}));
  write({next(cut), kAll.last}, Term{2});
  EntryView expected = numbered_commands({{2}, previous(cut)}, Term{1});
  expected.append(numbered_commands({cut, kAll.last}, Term{2}));
  EXPECT_TRUE(log_.read({{2}, kAll.last}, SIZE_MAX).value() == expected);
}

// The batch with the truncation is adjacent to the one that it cuts.
TEST_F(WalJoinedRead, ReturnsNoEntryThatTheNextBatchHasReplaced) {
  const LogIndex cut = kAll.last;
  ASSERT_TRUE(
      log_.write({.truncate_from = cut, .entries = numbered_commands({cut, cut}, Term{2})}));
  write({next(cut), cut + 10}, Term{2});
  EntryView expected = numbered_commands({LogIndex{cut.value - 9}, previous(cut)}, Term{1});
  expected.append(numbered_commands({cut, cut + 10}, Term{2}));
  EXPECT_TRUE(log_.read({expected.first_index(), cut + 10}, SIZE_MAX).value() == expected);
}

// So a bad sector in a removed batch cannot fail the read.
TEST_F(WalJoinedRead, DoesNotJoinAcrossRemovedBatches) {
  const LogIndex cut{kAll.last.value - 3};
  ASSERT_TRUE(
      log_.write({.truncate_from = cut, .entries = numbered_commands({cut, next(cut)}, Term{2})}));
  write({cut + 2, cut + 7}, Term{2});
  EntryView expected = numbered_commands({{cut.value - 8}, previous(cut)}, Term{1});
  expected.append(numbered_commands({cut, cut + 7}, Term{2}));
  const EntryView entries = log_.read({expected.first_index(), cut + 7}, SIZE_MAX).value();
  EXPECT_TRUE(entries == expected);
  std::vector<std::size_t> sizes;
  for (const EntryRun& run : entries.runs())
    sizes.push_back(run.entries().size());
  EXPECT_THAT(sizes, ::testing::ElementsAre(6, 2, 6, 2));
}

TEST_F(WalJoinedRead, BeginsWithinABatchWhoseFirstEntryWasRemoved) {
  ASSERT_TRUE(log_.truncate_prefix(LogIndex{3}));
  const IndexRange range{{4}, kAll.last};
  EXPECT_TRUE(log_.read(range, SIZE_MAX).value() == numbered_commands(range, Term{1}));
}

TEST_F(WalJoinedRead, NamesABatchWithDamagedEntries) {
  ASSERT_TRUE(disk_->damage(segment_, offset_of(5) + store::kBatchHeaderBytes + 20, view_of("?")));
  expect_damage_in_batch_5("the batch does not match its checksum");
}

TEST_F(WalJoinedRead, NamesABatchWithADamagedHeader) {
  ASSERT_TRUE(disk_->damage(segment_, offset_of(5) + 20, view_of("?")));
  expect_damage_in_batch_5("the batch does not match its checksum");
}

TEST_F(WalJoinedRead, NamesABatchWithAnotherSequence) {
  change_header(5, [](store::BatchHeader& header) { ++header.batch; });
  expect_damage_in_batch_5("found another batch there");
}

TEST_F(WalJoinedRead, NamesABatchWithOtherEntries) {
  change_header(5, [](store::BatchHeader& header) { ++header.first_index.value; });
  expect_damage_in_batch_5("the header of the batch names other entries");
}

TEST_F(WalJoinedRead, NamesABatchThatCannotBeDecoded) {
  change_body(5, "\xc1");
  expect_damage_in_batch_5("an entry cannot be decoded");
}

TEST_F(WalJoinedRead, TakesNoPatternFromTheBatchBefore) {
  change_body(5, "\xa1x\xa1y");
  expect_damage_in_batch_5("an entry cannot be decoded");
}

TEST_F(WalJoinedRead, NamesABatchThatIsLongerThanItsPlace) {
  change_header(5, [](store::BatchHeader& header) { header.bytes = UINT64_MAX - 10; });
  expect_damage_in_batch_5("the batch does not match its checksum");
}

}  // namespace
}  // namespace proa
