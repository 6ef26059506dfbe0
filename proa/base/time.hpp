#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <string>

namespace proa {

/// A span of time, in nanoseconds. As a limit or a timeout, Duration::max() never passes.
using Duration = std::chrono::nanoseconds;

/// `span` times `factor`, but at most Duration::max().
constexpr Duration multiplied(Duration span, std::uint64_t factor) {
  Duration::rep product = 0;
  if (!__builtin_mul_overflow(span.count(), factor, &product)) return Duration{product};
  return span < Duration{} ? Duration::min() : Duration::max();
}

/// A time of the process's monotonic clock. Only differences are meaningful.
struct Instant {
  Duration since_start = {};

  friend auto operator<=>(const Instant&, const Instant&) = default;
  /// At most never().
  friend constexpr Instant operator+(Instant at, Duration by) {
    Duration::rep sum = 0;
    if (!__builtin_add_overflow(at.since_start.count(), by.count(), &sum)) return {Duration{sum}};
    return {by < Duration{} ? Duration::min() : Duration::max()};
  }
  friend constexpr Instant operator-(Instant at, Duration by) { return {at.since_start - by}; }
  friend constexpr Duration operator-(Instant a, Instant b) {
    return a.since_start - b.since_start;
  }
  /// Later than every other time: a deadline that never passes.
  static constexpr Instant never() { return {Duration::max()}; }
};

/// Calendar time with a time zone, as Go's time.Time is encoded on the wire and in the log. The
/// default is Go's zero time: year 1, explicit UTC. Used only for Entry::appended_at; the protocol
/// does not depend on it.
struct WallTime {
  static constexpr std::int64_t kZeroSeconds = -62135596800;
  static constexpr std::int32_t kExplicitUtc = INT32_MIN;

  std::int64_t unix_seconds = kZeroSeconds;
  std::uint32_t nanoseconds = 0;             ///< 0 .. 999,999,999
  std::int32_t zone_seconds = kExplicitUtc;  ///< east of Greenwich, or kExplicitUtc

  bool is_zero() const { return unix_seconds == kZeroSeconds && nanoseconds == 0; }
  friend bool operator==(const WallTime&, const WallTime&) = default;
};

/// In Go's form, as in hashicorp/raft's error texts: `500ms`, `1s`, `1m0.5s`.
std::string to_string(Duration duration);

}  // namespace proa
