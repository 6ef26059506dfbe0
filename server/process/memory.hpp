#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "server/replica/memory_budget.hpp"

namespace proa::server {

/// The memory of the machine, or the lowest limit of this process's cgroup and its parents, in
/// version 1 or 2. Nothing: /proc is not there. Blocking.
std::optional<std::uint64_t> available_memory(const std::filesystem::path& root = "/");

/// `setting`: Settings::memory_limit.
MemoryLimits memory_limits(std::optional<std::uint64_t> setting,
                           std::optional<std::uint64_t> available = available_memory());

}  // namespace proa::server
