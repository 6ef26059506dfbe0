// A footer can have valid checksums and still not describe its segment.

#include <gmock/gmock.h>

#include <algorithm>

#include "proa/store/storage.hpp"
#include "proa/store/wal/wal_damage_fixture_test.hpp"
#include "proa/store/wal/wal_records.hpp"
#include "proa/store/wal/wal_segment.hpp"

namespace proa {
namespace {

using ::testing::HasSubstr;

constexpr std::uint64_t kFooter = WalOptions::kSegmentBytesMin;
constexpr std::size_t kFirstRecord = 12;  // in the body of a footer
constexpr std::size_t kRecordBytes = 36;
constexpr std::size_t kOffsetInRecord = 4;
constexpr std::size_t kIndexInRecord = 12;
constexpr std::size_t kRemoval = 6;  // the number of its batch, from 0
constexpr LogIndex kLast{2 * kBatches};

/// The first segment has a footer with batches of each kind but a restart.
class WalWrongFooter : public WalDamage {
 protected:
  WalWrongFooter() {
    start();
    write(1, 6);
    EXPECT_TRUE(log_->truncate_prefix(LogIndex{1}));
    EXPECT_TRUE(
        log_->write({.truncate_from = LogIndex{6}, .entries = commands(6, 2, 10, Term{2})}));
    write(8, kLast.value, Term{2});
    prepare_all();
    stop();
    SimFileSystem files(disk_);
    const auto segment = store::find_segment(files, kDirectory, segments().front())->segment;
    header_ = segment->header;
    footer_ = store::read_footer(*segment).value().value();
    body_ = footer_.records.encode();
  }

  struct Change {
    std::size_t place = 0;   ///< of 32 bits in the body
    std::int64_t added = 0;  ///< wraps around
  };
  void start_with(Change change) {
    stop();
    std::vector<std::byte> body = body_;
    const std::span<std::byte> rest = std::span{body}.subspan(change.place);
    ByteWriter sum;
    sum.u32(static_cast<std::uint32_t>(ByteReader{rest}.u32() + change.added));
    std::ranges::copy(sum.view(), rest.begin());
    footer_.records = store::SegmentRecords::decode(body).value();
    overwrite(0, kFooter, encode(footer_, header_));
    start();
  }

  store::SegmentHeader header_;
  store::Footer footer_;
  std::vector<std::byte> body_;
};

TEST_F(WalWrongFooter, RefusesOffsetsThatFallOrDoNotFitTheIndex) {
  const std::size_t third = kFirstRecord + 2 * kRecordBytes + kOffsetInRecord;
  for (const Change change : {Change{third, -4096}, {third, -8192}, {third, 2}, {third + 4, 4}}) {
    start_with(change);
    EXPECT_THAT(refusal(),
                HasSubstr("entry 3: the footer or the header of a batch has impossible"));
  }
}

TEST_F(WalWrongFooter, RefusesBatchesThatNoWriterMakes) {
  flip_bit(0, kFirstBatch);  // so that only the footer tells what these batches were
  flip_bit(0, kFirstBatch + kRemoval * kBlock);
  const std::size_t removal = kFirstRecord + kRemoval * kRecordBytes;  // its first index is 2
  for (const Change change :
       {Change{removal, 3}, {removal + kIndexInRecord, -2}, {kFirstRecord, 2}}) {
    start_with(change);  // an unknown kind, the index 0, a removal with entries
    EXPECT_THAT(refusal(), HasSubstr("has impossible numbers")) << change.place;
  }
}

TEST_F(WalWrongFooter, IsReplacedIfItRemovesMoreThanItsBatches) {
  // A batch of entries and the seal become a restart, and the removal gets a later index.
  for (const Change change : {Change{kFirstRecord + 3 * kRecordBytes, 3},
                              {kFirstRecord + kBatches * kRecordBytes, -1},
                              {kFirstRecord + kRemoval * kRecordBytes + kIndexInRecord, 3}}) {
    start_with(change);
    ASSERT_TRUE(opened_) << opened_.error().detail;
    EXPECT_EQ(opened_->log.entries, (IndexRange{LogIndex{2}, kLast})) << change.place;
    prepare_all();
    EXPECT_EQ(log_->counters().footers, 1U);
  }
}

TEST_F(WalWrongFooter, IsNotSuspectedBecauseAnotherBatchReplacedItsRemoval) {
  const std::vector<std::byte> bytes = content(0);
  overwrite(0, kFirstBatch + kRemoval * kBlock, ByteView{bytes}.subspan(kFirstBatch, kBlock));
  start();
  ASSERT_TRUE(opened_) << opened_.error().detail;
  EXPECT_EQ(opened_->log.entries, (IndexRange{LogIndex{2}, kLast}));
}

TEST_F(WalWrongFooter, IsNotSuspectedBecauseItsRemovalCannotBeRead) {
  SimFileSystem files(disk_);
  const auto segment = store::find_segment(files, kDirectory, segments().front())->segment;
  disk_->fail_after(3, testing::DiskFault::Kind::read_error);  // after the two reads of the footer
  EXPECT_TRUE(store::read_checked_footer(*segment).value());
  EXPECT_FALSE(disk_->has_fault_due());
}

TEST_F(WalWrongFooter, RefusesEachWrongNumberOrReturnsNoWrongEntry) {
  std::size_t refusals = 0;
  for (std::size_t place = kFirstRecord; place < body_.size(); place += sizeof(std::uint32_t)) {
    for (const std::int64_t added : {1, 2, 3, 4096, INT32_MAX, -1, -2}) {
      SCOPED_TRACE(std::to_string(added) + " added at " + std::to_string(place));
      start_with({place, added});
      if (!opened_) {
        EXPECT_EQ(opened_.error().code, Errc::corrupt);
        ++refusals;
        continue;
      }
      const IndexRange all = opened_->log.entries;
      ASSERT_LE(all.first, LogIndex{2});
      ASSERT_EQ(all.last, kLast);
      const Result<EntryView> read = log_->read(all, SIZE_MAX);
      if (!read) continue;
      read->for_each([](const Entry& entry) {
        EXPECT_EQ(entry.term, entry.index < LogIndex{6} ? Term{1} : Term{2});
      });
    }
  }
  EXPECT_GT(refusals, 0U);
}

TEST_F(WalDamage, RefusesToInspectALogWhoseFootersNameNoTerm) {
  ASSERT_TRUE(open_storage(std::make_shared<SimFileSystem>(disk_), "/data", {}));
  start();
  write(1, kBatches);
  ASSERT_TRUE(log_->truncate_prefix(LogIndex{1}));  // begins a segment without entries
  prepare_all();
  const auto segment = store::find_segment(*files_, kDirectory, segments().front())->segment;
  store::Footer footer = store::read_footer(*segment).value().value();
  const store::SegmentRecords records = std::exchange(footer.records, {});
  ASSERT_TRUE(records.for_each([&](const store::BatchRecord& record, const EntriesSummary&) {
    footer.records.add(record, {});
    return Result<void>{};
  }));
  overwrite(0, kFooter, encode(footer, segment->header));
  const auto inspected = inspect_storage(files_, "/data");
  ASSERT_FALSE(inspected);
  EXPECT_THAT(inspected.error().detail, HasSubstr("/data/log: its footers name no term"));
}

}  // namespace
}  // namespace proa
