#pragma once

#include <cstddef>
#include <cstdint>

namespace proa::kv {

// All servers of a cluster must have the same limits, since all apply the same commands. Another
// limit needs a new level.

/// The highest Config::level of this program. Level 1 has only strings, see kv/level1.
inline constexpr std::uint64_t kLevel = 2;

inline constexpr std::size_t kDatabases = 16;
inline constexpr std::size_t kKeyBytesMax = std::size_t{64} << 10;
/// Of an argument, and so of an element of a collection.
inline constexpr std::size_t kValueBytesMax = std::size_t{32} << 20;
/// APPEND, SETRANGE and SETBIT let a string grow to this.
inline constexpr std::size_t kStringBytesMax = std::size_t{512} << 20;
/// A dump of a string is longer than its value by at most this: type, length, version and checksum.
inline constexpr std::size_t kDumpFramingBytesMax = 16;
inline constexpr std::size_t kArgumentsMax = std::size_t{1} << 20;  ///< of a command
inline constexpr std::size_t kCommandsPerBatchMax = std::size_t{1} << 20;
/// Of an encoded batch. Below the default of Config::command_bytes_max, so that Raft accepts it.
inline constexpr std::size_t kBatchBytesMax = std::size_t{56} << 20;
/// Of a reply that may repeat elements, such as that to SRANDMEMBER with a negative count.
inline constexpr std::int64_t kRepeatedElementsMax = std::int64_t{1} << 24;

}  // namespace proa::kv
