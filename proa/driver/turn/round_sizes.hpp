#pragma once

#include <cstddef>

namespace proa::driver {

/// The sizes at which a leader changes how it handles rounds, and that of a replay's parts. Only
/// the simulator has other values (Probe::round_sizes).
struct RoundSizes {
  /// So many commands, or round_bytes, are a full round.
  std::size_t round_commands = 512;
  /// A round ends with the proposal that reaches this size. The log cache drops whole rounds, so it
  /// must have room for several, or the leader reads what it has just written for its followers.
  /// A round should also fit into NetOptions::window_bytes, or it takes two round trips.
  std::size_t round_bytes = std::size_t{3} << 20;
  /// From this size on, another thread writes the entries while the loop goes on. For a
  /// smaller write, waking that thread and sharing the entries with it costs more than it gains.
  std::size_t large_write_bytes = std::size_t{128} << 10;
  /// With Config::apply_before_sync, no round begins while so many bytes are not durable here. A
  /// snapshot, a stop and the next vote wait for them.
  std::size_t undurable_bytes = std::size_t{16} << 20;
  /// A part of a replay ends with the read that reaches this size. Each part wakes two threads,
  /// which takes long beside the work for a few small entries. With larger parts or reads, glibc
  /// may return their memory to the system after each one.
  std::size_t replay_part_bytes = std::size_t{768} << 10;
};

}  // namespace proa::driver
