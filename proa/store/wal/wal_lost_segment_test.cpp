// The newest segment is lost, as after an interrupted copy of a data directory.

#include "proa/store/wal/wal_damage_fixture_test.hpp"
#include "proa/store/wal/wal_segment.hpp"

namespace proa {
namespace {

class WalLostSegment : public WalDamage {
 protected:
  void SetUp() override {
    start();
    write(1, kBatches + 2);
    prepare_all();
    stop();
    ASSERT_EQ(segments().size(), 2U);
  }
  void expect_refusal() {
    start();
    EXPECT_TRUE(contains(refusal(), "with the entries from 14 on, is missing")) << refusal();
  }
};

TEST_F(WalLostSegment, IsRefusedIfItIsMissing) {
  remove(1);
  expect_refusal();
}

TEST_F(WalLostSegment, IsRefusedAndKeptIfItIsEmpty) {
  ASSERT_TRUE(SimFileSystem{disk_}.open(path(1), OpenMode::write).value()->truncate(0));
  expect_refusal();
  EXPECT_EQ(segments().size(), 2U);
}

// A crash before the rename leaves a header in the spare file. A log's first segment then gets
// another salt. In logs of earlier versions every segment may have got one.
TEST_F(WalLostSegment, IsNotTheResultOfOneHeaderFromAnEarlierAttempt) {
  const auto whole = content(1);
  SimFileSystem files{disk_};
  auto earlier = store::find_segment(files, kDirectory, segments().back())->segment->header;
  earlier.salt ^= 1;
  for (const std::uint64_t offset : {std::uint64_t{0}, kBlock}) {
    overwrite(1, offset, store::encode(earlier));
    start();
    ASSERT_EQ(last(), LogIndex{kBatches + 2});
    stop();
    EXPECT_EQ(content(1), whole);
  }
}

// So the disk may lose the write of both copies.
TEST_F(WalDamage, GivesASegmentTheSameHeaderInEachAttempt) {
  start();
  write(1, kBatches + 1);
  stop();
  const auto earlier = content(1);
  remove(1);
  start();
  write(kBatches + 1, kBatches + 2);
  stop();
  overwrite(1, 0, ByteView{earlier}.first(kFirstBatch));
  start();
  EXPECT_EQ(last(), LogIndex{kBatches + 2});
}

}  // namespace
}  // namespace proa
