#pragma once

#include <cstddef>

namespace proa::kv {

// All servers of a cluster must have the same limits, since all apply the same commands. A higher
// limit needs a new version of the command encoding.

inline constexpr std::size_t kKeyBytesMax = std::size_t{64} << 10;
inline constexpr std::size_t kValueBytesMax = std::size_t{32} << 20;
/// A dump is longer than its value by at most this: type, length, version and checksum.
inline constexpr std::size_t kDumpFramingBytesMax = 16;
inline constexpr std::size_t kKeysPerCommandMax = std::size_t{1} << 20;
inline constexpr std::size_t kStepsPerTransactionMax = std::size_t{1} << 16;
/// Of an encoded command. Below the default of Config::command_bytes_max, so that Raft accepts it.
inline constexpr std::size_t kCommandBytesMax = std::size_t{48} << 20;
/// Expired keys that one entry of the log removes; more wait for the next entries. An ExpireCommand
/// has nothing else to do.
inline constexpr std::size_t kDueKeysPerEntryMax = 16;
inline constexpr std::size_t kDueKeysPerExpireMax = 256;
/// The same for the memory of keys that FLUSHALL has deleted. No reply depends on these two.
inline constexpr std::size_t kClearedKeysPerEntry = 8;
inline constexpr std::size_t kClearedKeysPerExpire = 1024;

// One entry of the log or query must not keep others waiting for long.

/// What all commands of a transaction may cost together, and a single query: steps that compare a
/// key with a pattern, cells of LCS, the values of SETRANGE and DUMP, and kWorkPerKey for each
/// key that a query looks at. A transaction has as much again for patterns with an escape in a set,
/// which are matched twice.
inline constexpr std::size_t kWorkMax = std::size_t{128} << 20;
inline constexpr std::size_t kWorkPerKey = 64;
/// Of the table that LCS fills: the product of the lengths, each plus one.
inline constexpr std::size_t kCommonSubsequenceCellsMax = std::size_t{2} << 20;
/// Keys that one step of SCAN looks at, whatever its COUNT.
inline constexpr std::size_t kScannedKeysMax = std::size_t{16} << 10;
/// Stored keys with which KEYS works.
inline constexpr std::size_t kKeysToMatchMax = std::size_t{256} << 10;
/// Of the keys that SCAN or KEYS replies.
inline constexpr std::size_t kScannedBytesMax = std::size_t{1} << 20;
inline constexpr std::size_t kMatchingBytesMax = std::size_t{32} << 20;
/// Of the keys that all queries of a transaction find. Only replies depend on it.
inline constexpr std::size_t kFoundKeyBytesMax = std::size_t{128} << 20;

}  // namespace proa::kv
