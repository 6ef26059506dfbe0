#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "proa/runtime/os/temporary_directory.hpp"
#include "proa/runtime/posix_file_system.hpp"
#include "proa/store/file_snapshot_store.hpp"

// What an operator has put among the snapshots of a real disk.

namespace proa {
namespace {

namespace fs = std::filesystem;

class ForeignSnapshotFiles : public ::testing::Test {
 public:
  void SetUp() override { ASSERT_TRUE(store.open()); }

  /// Returns the directory of a new snapshot.
  fs::path take() {
    const auto sink = store.create({.last = {.term = {1}, .index = {++index}}}).value();
    EXPECT_TRUE(sink->write(view_of("state")));
    EXPECT_TRUE(sink->close());
    return directory / ("data/snapshots/" + sink->id());
  }

  detail::TemporaryDirectory directory;
  FileSnapshotStore store{std::make_shared<PosixFileSystem>(), directory / "data", {.retain = 2}};
  std::uint64_t index = 0;
};

TEST_F(ForeignSnapshotFiles, TheTargetOfALinkStays) {
  const fs::path linked = take();
  const fs::path archive = directory / "archive";
  fs::rename(linked, archive);
  fs::create_directory_symlink(archive, linked);
  fs::create_directory_symlink(archive, directory / "data/snapshots/old.tmp");
  ASSERT_TRUE(store.open());
  EXPECT_TRUE(store.open(linked.filename()));
  take();
  take();
  EXPECT_FALSE(fs::is_symlink(linked));
  EXPECT_TRUE(fs::exists(archive / "state.bin"));
  EXPECT_TRUE(fs::exists(archive / "meta.json"));
}

// Root may read everything, so here a directory stands for a file that cannot be read.
TEST_F(ForeignSnapshotFiles, LostAndFoundOfAMountIsNotRead) {
  take();
  fs::create_directories(directory / "data/snapshots/lost+found/meta.json");
  ASSERT_TRUE(store.open());
  EXPECT_EQ(store.list().value().size(), 1U);
}

TEST_F(ForeignSnapshotFiles, OtherFilesStayAndPreventNoStart) {
  const std::string first = take();
  fs::create_directory(first + "/notes");
  std::ofstream{first + "/notes/monday"} << "x";
  std::ofstream{first + "/backup"} << "x";
  take();
  take();
  EXPECT_TRUE(store.open());
  EXPECT_FALSE(fs::exists(first + ".tmp/state.bin"));
  EXPECT_TRUE(fs::exists(first + ".tmp/backup"));
  EXPECT_TRUE(fs::exists(first + ".tmp/notes/monday"));
}

TEST_F(ForeignSnapshotFiles, ACopyDisplacesNoSnapshot) {
  take();
  const fs::path second = take();
  fs::copy(second, second.string() + ".bak");
  take();
  EXPECT_TRUE(store.open(second.filename()));
  EXPECT_TRUE(fs::exists(second.string() + ".bak/state.bin"));
}

TEST_F(ForeignSnapshotFiles, AStoreWhoseOnlySnapshotIsRenamedIsNotEmpty) {
  const fs::path only = take();
  fs::rename(only, only.string() + ".bak");
  ASSERT_EQ(store.list()->size(), 1U);
  EXPECT_EQ(store.open(store.list()->front().id).error().code, Errc::snapshot_not_found);
}

}  // namespace
}  // namespace proa
