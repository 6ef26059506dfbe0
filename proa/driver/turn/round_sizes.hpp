#pragma once

#include <cstddef>

#include "proa/core/limits.hpp"

namespace proa::driver {

/// The sizes at which a leader changes how it handles rounds, and that of a replay's parts. Only
/// the simulator has other values (Probe::round_sizes).
struct RoundSizes {
  /// So many commands must be open at once before the leader tries to split rounds.
  std::size_t split_commands = 512;
  /// A round ends with the proposal that reaches this size. The log cache drops whole rounds, so it
  /// must have room for several, or the leader reads what it has just written for its followers.
  /// A round should also fit into NetOptions::window_bytes, or it takes two round trips.
  std::size_t round_bytes = std::size_t{3} << 20;
  /// From this size on, another thread writes a leader's entries while the loop sends them. For a
  /// smaller write, waking that thread and sharing the entries with it costs more than it gains.
  std::size_t large_write_bytes = std::size_t{128} << 10;
  /// The same while writes are slow. The disk then limits the rate, so it should begin early.
  std::size_t large_slow_write_bytes = std::size_t{32} << 10;
  /// With Config::apply_before_sync, no round begins while so many bytes are not durable here. A
  /// snapshot, a stop and the next vote wait for them.
  std::size_t undurable_bytes = std::size_t{16} << 20;
  /// A part of a replay ends with the read that reaches this size. Each part wakes two threads,
  /// which takes long beside the work for a few small entries. With larger parts or reads, glibc
  /// may return their memory to the system after each one.
  std::size_t replay_part_bytes = std::size_t{768} << 10;
  /// A load is steady while each round begins within this time after the last one. Otherwise a hold
  /// would join too few rounds.
  Duration steady_gap = core::kHoldMax / 2;
  /// MajorityFirst compares periods of so many steady rounds. With those of RoundPausing, both
  /// would have their trials at the same time.
  unsigned steady_period_rounds = 80;
};

}  // namespace proa::driver
