// Other tests cannot see a missing sync: they simulate the disk, or keep the page cache.

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "bench/cost/counted_calls.hpp"
#include "proa/runtime/posix_file_system.hpp"

namespace proa::bench {
namespace {

TEST(Syncs, OfFilesAndDirectoriesReachTheSystem) {
  const auto files = std::make_shared<PosixFileSystem>();
  const std::string path = ::testing::TempDir() + "proa-syncs-" + std::to_string(::getpid());
  const auto file = files->open(path, OpenMode::create).value();
  std::filesystem::remove(path);
  const std::uint64_t before = calls_so_far().syncs;
  ASSERT_TRUE(file->sync());
  EXPECT_EQ(calls_so_far().syncs, before + 1);
  ASSERT_TRUE(files->sync_directory(::testing::TempDir()));
  EXPECT_EQ(calls_so_far().syncs, before + 2);
}

}  // namespace
}  // namespace proa::bench
