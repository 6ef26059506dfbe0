// A segment's header can have a valid checksum and name another size than that of its file.

#include <gmock/gmock.h>

#include "proa/store/format/watched_files_test.hpp"
#include "proa/store/wal/wal_damage_fixture_test.hpp"
#include "proa/store/wal/wal_recovery.hpp"
#include "proa/store/wal/wal_segment.hpp"

namespace proa {
namespace {

constexpr std::uint64_t kLargest = std::uint64_t{16} << 30;

class WalWrongSize : public WalDamage {
 protected:
  WalWrongSize() {
    start();
    write(1, 2);
    header_ = store::find_segment(*files_, kDirectory, segments().front())->segment->header;
    stop();
  }
  void name_data_bytes(std::uint64_t bytes) {
    header_.data_bytes = bytes;
    for (const std::uint64_t copy : {std::uint64_t{0}, kBlock})
      overwrite(0, copy, encode(header_));
  }
  void name_bytes_of_third_batch(std::uint64_t bytes) {
    overwrite(0, kFirstBatch + 2 * kBlock,
              encode(store::BatchHeader{.bytes = bytes}, store::crc_seed(header_)));
  }
  /// Expects both entries.
  std::uint64_t reads_of_a_start() {
    Watch watch;
    WatchedFiles files{watch, disk_};
    EXPECT_EQ(store::inspect_wal(files, kDirectory).value().log.entries.last, LogIndex{2});
    return watch.reads;
  }

  store::SegmentHeader header_;
};

TEST_F(WalWrongSize, IsRefusedBeyondTheLargestOffset) {
  name_data_bytes(kLargest + kBlock);
  start();
  EXPECT_THAT(refusal(), ::testing::HasSubstr("both copies of its header are damaged"));
}

TEST_F(WalWrongSize, IsRefusedIfItHidesTheLastBatchOrAPartOfIt) {
  for (const std::size_t visible : {0U, store::kBatchHeaderBytes + 1U}) {
    name_data_bytes(kFirstBatch + kBlock + visible);
    start();
    EXPECT_THAT(refusal(), ::testing::HasSubstr("entry 2: the batches exceed the size"));
  }
}

TEST_F(WalWrongSize, MakesNoStartSearchBehindTheFile) {
  const std::uint64_t usual = reads_of_a_start();
  name_data_bytes(kLargest);
  EXPECT_EQ(reads_of_a_start(), usual);
}

TEST_F(WalWrongSize, MakesNoStartReadABatchThatIsLargerThanTheFile) {
  name_data_bytes(kLargest);
  const std::uint64_t usual = reads_of_a_start();
  name_bytes_of_third_batch(std::uint64_t{2} << 20);
  EXPECT_EQ(reads_of_a_start(), usual);
}

}  // namespace
}  // namespace proa
