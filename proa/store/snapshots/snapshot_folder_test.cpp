#include <gtest/gtest.h>

#include <memory>

#include "proa/store/file_snapshot_store.hpp"
#include "proa/testing/sim/sim_file_system.hpp"

namespace proa {
namespace {

struct SnapshotFolder : ::testing::Test {
  void SetUp() override { ASSERT_TRUE(snapshots.open()); }
  Result<std::unique_ptr<SnapshotSink>> write_next() {
    PROA_TRY(auto sink, snapshots.create({.last = {.term = {1}, .index = {++index}}}));
    PROA_TRY(sink->write(view_of("state")));
    return sink;
  }
  Result<void> save_next() {
    PROA_TRY(const auto sink, write_next());
    return sink->close();
  }
  std::size_t directories() const { return files->list("/data/snapshots").value().size(); }

  std::shared_ptr<testing::SimDisk> disk =
      std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1);
  std::shared_ptr<FileSystem> files = std::make_shared<testing::SimFileSystem>(disk);
  FileSnapshotStore snapshots{files, "/data", {.retain = 1}};
  std::uint64_t index = 0;
};

TEST_F(SnapshotFolder, KeepsNothingOfASnapshotWhicheverOperationFails) {
  ASSERT_TRUE(save_next());
  for (std::uint64_t operation = 1; !disk->has_fault_due(); ++operation) {
    ASSERT_TRUE(save_next());
    ASSERT_EQ(directories(), 1U) << "operation " << operation - 1;
    disk->fail_after(operation, testing::DiskFault::Kind::io_error);
    (void)save_next();
  }
}

TEST_F(SnapshotFolder, RemovesWhatACancelHasLeftButNoOpenSnapshot) {
  const auto open = write_next().value();
  const auto cancelled = write_next().value();
  disk->fail_after(1, testing::DiskFault::Kind::io_error);
  ASSERT_FALSE(cancelled->cancel());
  const auto next = write_next().value();
  EXPECT_EQ(directories(), 2U);
  EXPECT_TRUE(open->close());
}

}  // namespace
}  // namespace proa
