#include "server/process/memory.hpp"

#include <algorithm>
#include <fstream>
#include <string>

namespace proa::server {
namespace {

/// For the program, the cache of the log and the buffers of connections.
constexpr std::uint64_t kFixedBytes = std::uint64_t{64} << 20;
/// Of the rest. A snapshot that is written or installed may double the data, and the allocator
/// keeps some of what is freed.
constexpr std::uint64_t kDataPercent = 40;
constexpr std::uint64_t kCapacityPercent = 95;
constexpr std::uint64_t kUnknownBytes = UINT64_MAX;

std::uint64_t machine_memory(const std::filesystem::path& root) {
  std::ifstream file{root / "proc/meminfo"};
  std::string name;
  std::uint64_t kibibytes = 0;
  return file >> name >> kibibytes && name == "MemTotal:" ? kibibytes << 10 : kUnknownBytes;
}

/// A container may see only its own group, as `directory`. A file without a limit says `max`.
std::uint64_t lowest_limit(const std::filesystem::path& directory, std::filesystem::path group,
                           const char* name) {
  std::uint64_t lowest = kUnknownBytes;
  for (group = group.relative_path();; group = group.parent_path()) {
    std::ifstream file{directory / group / name};
    if (std::uint64_t limit = 0; file >> limit) lowest = std::min(lowest, limit);
    if (group.empty()) return lowest;
  }
}

}  // namespace

std::optional<std::uint64_t> available_memory(const std::filesystem::path& root) {
  std::uint64_t bytes = machine_memory(root);
  const std::filesystem::path groups = root / "sys/fs/cgroup";
  std::ifstream file{root / "proc/self/cgroup"};
  for (std::string id, controllers, group; std::getline(file, id, ':') &&
                                           std::getline(file, controllers, ':') &&
                                           std::getline(file, group);) {
    if (controllers.empty()) {
      bytes = std::min(bytes, lowest_limit(groups, group, "memory.max"));
    } else if (("," + controllers + ",").contains(",memory,")) {
      bytes = std::min(bytes, lowest_limit(groups / controllers, group, "memory.limit_in_bytes"));
    }
  }
  return bytes == kUnknownBytes ? std::nullopt : std::optional{bytes};
}

MemoryLimits memory_limits(std::optional<std::uint64_t> setting,
                           std::optional<std::uint64_t> available) {
  if (setting == 0U || !available) return {.data = setting.value_or(0)};
  const std::uint64_t percent = (*available - std::min(kFixedBytes, *available / 2)) / 100;
  const std::uint64_t data = setting.value_or(percent * kDataPercent);
  const std::uint64_t capacity = percent * kCapacityPercent;
  // An operator who allows more counts on swap.
  return {.data = data, .capacity = data < capacity ? capacity : UINT64_MAX};
}

}  // namespace proa::server
