// The newest segment is lost, as after an interrupted copy of a data directory.

#include "proa/store/detail/wal_damage_fixture_test.hpp"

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

}  // namespace
}  // namespace proa
