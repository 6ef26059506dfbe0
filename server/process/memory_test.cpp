#include "server/process/memory.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>
#include <string>

namespace proa::server {
namespace {

constexpr std::uint64_t kMebibyte = std::uint64_t{1} << 20;

struct AvailableMemory : ::testing::Test {
  void SetUp() override { write("proc/meminfo", "MemTotal:        8000 kB\nMemFree: 1 kB\n"); }
  void TearDown() override { std::filesystem::remove_all(root); }
  void write(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((root / name).parent_path());
    std::ofstream{root / name} << text;
  }

  std::filesystem::path root =
      std::filesystem::temp_directory_path() / ("proa-memory-" + std::to_string(::getpid()));
};

TEST_F(AvailableMemory, IsThatOfTheMachineWithoutALowerLimit) {
  write("proc/self/cgroup", "4:memory:/\n0::/\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
  EXPECT_EQ(available_memory(root), 8000U << 10);
  EXPECT_EQ(available_memory(root / "empty"), std::nullopt);
}

TEST_F(AvailableMemory, IsTheLowestLimitOfAGroupAndItsParents) {
  write("proc/self/cgroup", "0::/pods/pod:1/server\n");
  write("sys/fs/cgroup/pods/memory.max", "7000\n");
  write("sys/fs/cgroup/pods/pod:1/memory.max", "5000\n");
  write("sys/fs/cgroup/pods/pod:1/server/memory.max", "max\n");
  EXPECT_EQ(available_memory(root), 5000U);
}

TEST_F(AvailableMemory, IsFoundInAContainerOfVersion1ThatSeesOnlyItsOwnGroup) {
  write("proc/self/cgroup", "5:cpu,cpuacct:/docker/a\n4:memory:/docker/a\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "6000\n");
  EXPECT_EQ(available_memory(root), 6000U);
}

TEST(MemoryLimits, LeaveRoomForASecondCopyOfTheData) {
  for (const std::uint64_t available : {32 * kMebibyte, 200 * kMebibyte, 65536 * kMebibyte}) {
    const MemoryLimits limits = memory_limits(std::nullopt, available);
    EXPECT_GT(limits.data, available / 6);
    EXPECT_LT(2 * limits.data, limits.capacity);
    EXPECT_LT(limits.capacity, available);
  }
}

TEST(MemoryLimits, FollowTheSetting) {
  EXPECT_EQ(memory_limits(5, 200 * kMebibyte).data, 5U);
  EXPECT_EQ(memory_limits(0, 200 * kMebibyte).data, 0U);
  EXPECT_EQ(memory_limits(0, 200 * kMebibyte).capacity, UINT64_MAX);
  EXPECT_EQ(memory_limits(300 * kMebibyte, 200 * kMebibyte).capacity, UINT64_MAX);
}

}  // namespace
}  // namespace proa::server
