#pragma once

#include <cstdint>

#include "proa/base/time.hpp"

namespace proa::detail {

/// CLOCK_BOOTTIME, which also counts while the machine sleeps: after a sleep a leader sees that its
/// lease has expired.
Instant boot_time();
/// CLOCK_MONOTONIC, to measure how long a task takes.
Duration monotonic_time();
WallTime wall_time();
/// From the system's random source.
std::uint64_t system_seed();

}  // namespace proa::detail
