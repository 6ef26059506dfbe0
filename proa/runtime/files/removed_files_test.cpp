#include <fcntl.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "proa/runtime/disk_storage.hpp"
#include "proa/runtime/os/temporary_directory.hpp"
#include "proa/runtime/os/unique_fd.hpp"
#include "proa/runtime/posix_file_system.hpp"
#include "proa/wire/entry_codec.hpp"

// Files of a real disk that lose their name while they are open.

namespace proa {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kStepBytes = std::size_t{1} << 20;

/// The descriptor cannot read, so it prevents no lease.
detail::UniqueFd watch(const std::string& path) {
  return detail::UniqueFd{::open(path.c_str(), O_PATH | O_CLOEXEC)};
}

std::uintmax_t size_of(const detail::UniqueFd& file) {
  return fs::file_size("/proc/self/fd/" + std::to_string(file.get()));
}

class RemovedFiles : public ::testing::Test {
 public:
  bool has_leases() const {
    const std::string path = directory / "leased";
    const detail::UniqueFd file{::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
    const detail::UniqueFd watched = watch(path);
    return ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0;
  }
  std::string add_snapshot(SnapshotStore& store) const {
    const auto sink = store.create({.last = {.term = {1}, .index = {1}}}).value();
    EXPECT_TRUE(sink->write(view_of(content)));
    EXPECT_TRUE(sink->close());
    return sink->id();
  }

  detail::TemporaryDirectory directory;
  std::shared_ptr<FileSystem> files = std::make_shared<PosixFileSystem>();
  std::string content = std::string(3 * kStepBytes, 'x');
};

TEST_F(RemovedFiles, ASnapshotLeavesOneStepToTheClose) {
  if (!has_leases()) GTEST_SKIP() << "this file system grants no leases";
  FileSnapshotStore store{files, directory / "data", {.retain = 1}};
  ASSERT_TRUE(store.open());
  const auto state = watch(directory / ("data/snapshots/" + add_snapshot(store) + "/state.bin"));
  add_snapshot(store);
  EXPECT_EQ(size_of(state), kStepBytes);
}

// A segment for one large batch is not recycled.
TEST_F(RemovedFiles, ASegmentLeavesOneStepToTheClose) {
  if (!has_leases()) GTEST_SKIP() << "this file system grants no leases";
  Wal log{files, directory / "log", {.segment_bytes = WalOptions::kSegmentBytesMin}};
  ASSERT_TRUE(log.open());
  const NewEntry entry{.index = {1}, .term = {1}, .data = bytes_of(content)};
  ASSERT_TRUE(log.write({.entries = EntryView{wire::encode_block({&entry, 1})}}));
  const auto segment = watch(directory / "log/0000000000000002-00000000000000000001.wal");
  ASSERT_GT(size_of(segment), content.size());
  ASSERT_TRUE(log.truncate_prefix({1}));
  while (log.prepare().value()) {
  }
  EXPECT_EQ(size_of(segment), kStepBytes);
}

TEST_F(RemovedFiles, ASnapshotStaysWholeForItsReader) {
  FileSnapshotStore store{files, directory / "data", {.retain = 1}};
  ASSERT_TRUE(store.open());
  const std::string id = add_snapshot(store);
  const OpenSnapshot sent = store.open(id).value();
  add_snapshot(store);
  ASSERT_FALSE(store.open(id));
  std::vector<std::byte> state(content.size());
  EXPECT_EQ(sent.state->read(state).value_or(0U), content.size());
}

TEST_F(RemovedFiles, ASnapshotStaysWholeUnderAnotherName) {
  FileSnapshotStore store{files, directory / "data", {.retain = 1}};
  ASSERT_TRUE(store.open());
  const fs::path state = directory / ("data/snapshots/" + add_snapshot(store) + "/state.bin");
  fs::create_hard_link(state, directory / "backup");
  add_snapshot(store);
  ASSERT_FALSE(fs::exists(state));
  EXPECT_EQ(fs::file_size(directory / "backup"), content.size());
}

TEST_F(RemovedFiles, ADirectoryWithoutItsLockFileIsStillInUse) {
  const std::string data = directory / "data";
  Storage running = open_storage(data).value();
  ASSERT_TRUE(fs::remove(data + "/lock"));
  const auto inspected = inspect_storage(files, data);
  ASSERT_FALSE(inspected);
  EXPECT_EQ(inspected.error().code, Errc::busy);
  const auto second = open_storage(data);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::busy);
  running = {};
  EXPECT_TRUE(open_storage(data));
}

TEST_F(RemovedFiles, TheStoresNoticeThatTheirDirectoryIsMovedOrReplaced) {
  const std::string data = directory / "data";
  const Storage storage = open_storage(data).value();
  ASSERT_TRUE(storage.stable->open() && storage.logs->open());
  const auto expect_in_place = [&](bool expected) {
    EXPECT_EQ(storage.logs->is_in_place(), expected);
    EXPECT_EQ(storage.stable->is_in_place(), expected);
  };
  expect_in_place(true);
  fs::rename(data, directory / "moved");
  expect_in_place(false);
  fs::create_directories(data + "/log");
  for (const auto& entry : fs::recursive_directory_iterator{directory / "moved"})
    ASSERT_TRUE(
        entry.is_directory() ||
        files->open(data / entry.path().lexically_relative(directory / "moved"), OpenMode::create));
  expect_in_place(false);
  fs::remove_all(data);
  fs::rename(directory / "moved", data);
  expect_in_place(true);
}

TEST_F(RemovedFiles, ADiskThatIsNotMountedIsNoLostLog) {
  struct Mounts final : PosixFileSystem {
    bool is_mount_point(const std::string& path) override { return path == mounted; }
    std::string mounted;
  };
  EXPECT_TRUE(files->is_mount_point("/proc"));
  const auto mounts = std::make_shared<Mounts>();
  const std::string data = directory / "data";
  mounts->mounted = data + "/log";
  ASSERT_TRUE(open_storage(mounts, data, {}).value().logs->open());
  EXPECT_FALSE(files->is_mount_point(data + "/log"));
  fs::rename(data + "/log", directory / "disk");
  fs::create_directory(data + "/log");
  const auto unmounted = open_storage(data);
  ASSERT_FALSE(unmounted);
  EXPECT_EQ(unmounted.error().code, Errc::invalid_config);
  EXPECT_TRUE(open_storage(mounts, data, {})) << "an empty disk is mounted there";
  fs::rename(directory / "disk", data + "/log");
  EXPECT_TRUE(open_storage(data)) << "the files were copied from the disk";
}

}  // namespace
}  // namespace proa
