#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

namespace proa::kv {

/// Written to the log and sent to other servers: the numbers must not change.
enum class QueryKind : std::uint8_t {
  value,      ///< of one key; GET
  values,     ///< of each key; MGET
  exists,     ///< number of keys that exist, repeated ones counted each time; EXISTS
  length,     ///< of the value of one key, 0 if it does not exist; STRLEN
  key_count,  ///< number of all keys; DBSIZE
  /// Index of the log entry that last changed one key. If it does not exist: minus the index of the
  /// last change of any key, or 0; WATCH.
  modified,
  // The time until one key expires, or its deadline. -1: it has none; -2: it does not exist.
  seconds_left,           ///< TTL
  milliseconds_left,      ///< PTTL
  deadline_seconds,       ///< EXPIRETIME
  deadline_milliseconds,  ///< PEXPIRETIME
  type,                   ///< of the value of one key; TYPE
  encoding,               ///< the name that Redis has for how it stores the value; OBJECT ENCODING
  /// Bytes numbers[0] to numbers[1] of a value, both included, negative ones from the end;
  /// GETRANGE.
  range,
  // The longest common subsequence of two values; LCS. Ranges have at least numbers[0] bytes.
  common_text,
  common_length,
  common_ranges,
  common_ranges_with_sizes,
  /// Keys that match the pattern, from the position numbers[0] on, and the next position, 0 after
  /// the last one. Looks at about numbers[1] keys. A key that exists from the first to the last
  /// step is returned; SCAN.
  scan,
  matching,    ///< all keys that match the pattern; KEYS
  random_key,  ///< RANDOMKEY
  memory,      ///< an estimate of the bytes that one key uses; MEMORY USAGE
  dump         ///< one value in the format that other servers restore; DUMP
};
inline constexpr std::uint64_t kScanEnd = std::uint64_t{1} << 32;  ///< after the last position

/// Reads keys and changes nothing.
struct Query {
  QueryKind kind = QueryKind::value;
  std::vector<SharedBytes> keys = {};
  std::array<std::int64_t, 2> numbers = {};  ///< for some kinds
  SharedBytes pattern = {};                  ///< absent: every key matches
};

/// The most that the answer may cost, see kWorkMax. Each key of the query counts too.
std::size_t work_max_of(const Query& query);

/// For another server.
SharedBytes encode_query(const Query& query);
/// Errors: unsupported_protocol, a newer version sent it; corrupt. Keys point into `bytes`.
Result<Query> decode_query(const SharedBytes& bytes);

}  // namespace proa::kv
