// A disk may write a block to the wrong place: a valid batch of the segment then replaces another
// one. If the segment has a footer, open() does not read the batches, so the read must detect it.

#include <gtest/gtest.h>

#include <optional>

#include "proa/store/wal.hpp"
#include "proa/store/wal/wal_format.hpp"
#include "proa/testing/sim/sim_file_system.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {
namespace {

constexpr const char* kLogFolder = "/log";
constexpr std::uint64_t kOneBatch = 4096;  // one batch here
constexpr std::uint64_t kFirstBatchAt = 2 * kOneBatch;

EntryView command(std::uint64_t index, Term term) {
  const NewEntry entry{.index = LogIndex{index}, .term = term, .data = bytes_of("x")};
  return EntryView{wire::encode_block(std::span{&entry, 1})};
}

class WalMisplacedBatch : public ::testing::Test {
 protected:
  WalMisplacedBatch() {
    start();
    write(1, 3, Term{1});
    EXPECT_TRUE(log_->write({.truncate_from = LogIndex{3}, .entries = command(3, Term{2})}));
    write(4, 20, Term{2});  // fills the first segment and begins a second
    while (log_->prepare().value()) {
    }
    EXPECT_EQ(log_->counters().footers, 1U);
    log_.reset();
  }
  void start() {
    log_ = std::make_unique<Wal>(
        std::make_shared<testing::SimFileSystem>(disk_), kLogFolder,
        WalOptions{.segment_bytes = WalOptions::kSegmentBytesMin, .seed = ++starts_});
    EXPECT_TRUE(log_->open());
  }
  void write(std::uint64_t first, std::uint64_t last, Term term) {
    for (std::uint64_t index = first; index <= last; ++index)
      EXPECT_TRUE(log_->write({.entries = command(index, term)}));
  }
  std::vector<std::byte> block_at(std::uint64_t offset) {
    std::vector<std::byte> bytes(kOneBatch);
    testing::SimFileSystem files(disk_);
    const auto file = files.open(first_segment_, OpenMode::read).value();
    EXPECT_EQ(file->read_at(offset, bytes).value(), kOneBatch);
    return bytes;
  }
  /// Batches of the first segment, counted from 0.
  void copy_batch(std::uint64_t from, std::uint64_t onto) {
    EXPECT_TRUE(disk_->damage(first_segment_, kFirstBatchAt + onto * kOneBatch,
                              block_at(kFirstBatchAt + from * kOneBatch)));
  }
  /// Nothing: the read succeeds.
  std::optional<Errc> code_of_read(std::uint64_t index) {
    const auto read = log_->read({.first = LogIndex{index}, .last = LogIndex{index}}, SIZE_MAX);
    return read ? std::nullopt : std::optional{read.error().code};
  }

  std::string first_segment_ = std::string(kLogFolder) + "/" + store::segment_name(1, LogIndex{1});
  std::shared_ptr<testing::SimDisk> disk_ =
      std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1);
  std::unique_ptr<Wal> log_;
  std::uint64_t starts_ = 0;
};

TEST_F(WalMisplacedBatch, RefusesABatchOfOtherEntries) {
  copy_batch(0, 1);
  start();
  EXPECT_EQ(code_of_read(1), std::nullopt);
  EXPECT_EQ(code_of_read(2), Errc::corrupt);
}

// Index and count match: the log held this batch before the truncation.
TEST_F(WalMisplacedBatch, RefusesATruncatedBatch) {
  copy_batch(2, 3);
  start();
  EXPECT_EQ(code_of_read(3), Errc::corrupt);
  EXPECT_EQ(code_of_read(4), std::nullopt);
}

// Its sequence and its checksums match.
TEST_F(WalMisplacedBatch, RefusesABatchThatLacksTheEntriesOfItsFooter) {
  const std::uint32_t seed = store::crc_seed(store::decode_segment_header(block_at(0)).value());
  store::BatchHeader batch =
      store::decode_batch_header(block_at(kFirstBatchAt + kOneBatch), seed).value();
  batch.kind = store::BatchKind::suffix_truncation;
  batch.count = batch.bytes = 0;
  batch.chain = store::begin_chain(batch);
  ASSERT_TRUE(disk_->damage(first_segment_, kFirstBatchAt + kOneBatch, store::encode(batch, seed)));
  start();
  EXPECT_EQ(code_of_read(2), Errc::corrupt);
}

}  // namespace
}  // namespace proa
