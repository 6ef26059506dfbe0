#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <new>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proa/base/random.hpp"
#include "proa/port/read_all.hpp"
#include "proa/store/file_snapshot_store.hpp"
#include "proa/testing/sim/sim_file_system.hpp"

namespace proa {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;

constexpr std::size_t kStateBytes = std::size_t{1025} << 10;

/// `writes` gets the KiB of each write of a state.
std::shared_ptr<FileSystem> files_that_note(std::vector<std::uint64_t>& writes) {
  auto files = std::make_shared<testing::SimFileSystem>(
      std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1));
  files->set_on_change([&writes](const testing::DiskOperation& change) {
    if (change.path.ends_with("state.bin") && change.bytes > 0)
      writes.push_back(change.bytes >> 10);
  });
  return files;
}

std::vector<std::uint64_t> kibibytes_of_writes(const SnapshotMeta& meta) {
  std::vector<std::uint64_t> writes;
  FileSnapshotStore store{files_that_note(writes), "/data", {}};
  EXPECT_TRUE(store.open());
  const auto sink = store.create(meta).value();
  EXPECT_TRUE(sink->write(view_of(std::string(kStateBytes, 'x'))));
  EXPECT_TRUE(sink->close());
  EXPECT_EQ(store.open(sink->id()).value().meta.size, kStateBytes);
  return writes;
}

TEST(SnapshotWrites, AreSmallForANewStateAndLargeForACopy) {
  EXPECT_THAT(kibibytes_of_writes({}), ElementsAre(256, 256, 256, 256, 1));
  EXPECT_THAT(kibibytes_of_writes({.size = kStateBytes}), ElementsAre(1024, 1));
}

TEST(SnapshotSyncs, FollowEveryEightMebibytes) {
  std::vector<std::uint64_t> syncs;
  std::uint64_t unsynced = 0;
  const auto files = std::make_shared<testing::SimFileSystem>(
      std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1));
  files->set_on_change([&](const testing::DiskOperation& change) {
    if (!change.path.ends_with("state.bin")) return;
    unsynced += change.bytes;
    if (std::string_view{change.what} == "sync") syncs.push_back(std::exchange(unsynced, 0) >> 20);
  });
  FileSnapshotStore store{files, "/data", {}};
  const auto sink = store.create({}).value();
  ASSERT_TRUE(sink->write(std::vector<std::byte>(std::size_t{20} << 20)));
  ASSERT_TRUE(sink->close());
  EXPECT_THAT(syncs, ElementsAre(8, 8, 4));
}

/// Takes up to five pieces from the front of `rest`. Many end where a write of the file ends.
std::vector<ByteView> take_pieces(ByteView& rest, Random& random) {
  std::vector<ByteView> pieces(random.below(6));
  for (ByteView& piece : pieces) {
    const std::size_t bytes = random.percent(85) ? random.below(5) << 17 : random.below(3);
    piece = rest.first(std::min(rest.size(), bytes));
    rest = rest.subspan(piece.size());
  }
  return pieces;
}

TEST(SnapshotWrites, OfAnyPiecesStoreTheSameBytesInWritesOfOneSize) {
  std::vector<std::byte> state(4 * kStateBytes);
  Random random{1};
  std::ranges::generate(state, [&] { return static_cast<std::byte>(random.below(256)); });
  for (int run = 0; run < 20; ++run) {
    SCOPED_TRACE(run);
    std::vector<std::uint64_t> writes;
    FileSnapshotStore store{files_that_note(writes), "/data", {}};
    ASSERT_TRUE(store.open());
    const auto sink = store.create({}).value();
    for (ByteView rest = state; !rest.empty();) {
      const std::vector<ByteView> pieces = take_pieces(rest, random);
      ASSERT_TRUE(pieces.size() == 1 ? sink->write(pieces.front()) : sink->write_pieces(pieces));
    }
    ASSERT_TRUE(sink->close());
    EXPECT_TRUE(read_all(*store.open(sink->id()).value().state, state.size()).value() == state);
    EXPECT_THAT(std::span{writes}.first(writes.size() - 1), Each(256U));
  }
}

// The state would lack bytes, and the close would remove the only intact snapshot for it.
TEST(SnapshotWrites, AfterAFailedOneTheSnapshotIsNotStored) {
  using Kind = testing::DiskFault::Kind;
  for (const Kind kind : {Kind::io_error, Kind::sync_error}) {
    const auto disk = std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1);
    FileSnapshotStore store{std::make_shared<testing::SimFileSystem>(disk), "/data", {.retain = 1}};
    ASSERT_TRUE(store.open());
    const auto old = store.create({}).value();
    ASSERT_TRUE(old->close());
    const auto sink = store.create({}).value();
    disk->fail_after(1, kind);
    const Result<void> first =
        sink->write(view_of(std::string(FileSnapshotStore::kSyncBytes, 'x')));
    ASSERT_FALSE(first);

    EXPECT_FALSE(sink->write(view_of("more")));
    const Result<void> closed = sink->close();
    EXPECT_TRUE(store.open(old->id()));
    ASSERT_FALSE(closed);
    EXPECT_EQ(closed.error().detail, first.error().detail);
    EXPECT_EQ(closed.error().outcome, Outcome::not_executed);
  }
}

TEST(SnapshotWrites, AfterOneThatThrewTheSnapshotIsNotStored) {
  const auto files = std::make_shared<testing::SimFileSystem>(
      std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1));
  FileSnapshotStore store{files, "/data", {.retain = 1}};
  ASSERT_TRUE(store.open());
  const auto old = store.create({}).value();
  ASSERT_TRUE(old->close());
  const auto sink = store.create({}).value();
  files->set_on_change([](const testing::DiskOperation& /*change*/) { throw std::bad_alloc{}; });
  EXPECT_THROW((void)sink->write(view_of(std::string(kStateBytes, 'x'))), std::bad_alloc);
  files->set_on_change({});

  EXPECT_FALSE(sink->close());
  EXPECT_TRUE(store.open(old->id()));
}

}  // namespace
}  // namespace proa
