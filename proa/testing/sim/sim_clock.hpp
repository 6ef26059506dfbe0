#pragma once

#include <cstdint>

#include "proa/base/time.hpp"

namespace proa::testing {

inline constexpr std::int64_t kWallClockStart = 1767225600;  // 2026-01-01T00:00:00Z

/// The clocks of one machine, relative to simulated time. The monotonic clock may begin at any
/// value and run fast or slow, but never steps. The wall clock may step.
struct SimClock {
  std::int64_t fast_ppm = 0;  ///< how much faster it runs, in ppm; negative: slower
  Duration ahead = {};        ///< start value of the monotonic clock
  Duration wall_ahead = {};   ///< added to that for the wall clock

  bool is_exact() const { return fast_ppm == 0 && ahead == Duration{}; }
  /// The monotonic clock at a simulated time.
  Instant shown_at(Instant time) const {
    if (is_exact()) return time;
    return {ahead + scaled(time.since_start, kMillion + fast_ppm, kMillion)};
  }
  /// The first simulated time at which the monotonic clock shows at least this.
  Instant time_of(Instant shown) const {
    if (is_exact() || shown == Instant::never()) return shown;
    const Duration run = shown.since_start - ahead;
    Instant time{scaled(run, kMillion, kMillion + fast_ppm)};
    while (shown_at(time) < shown)
      time = time + Duration{1};
    return time;
  }

 private:
  static constexpr std::int64_t kMillion = 1'000'000;

  /// span * by / of, without overflow.
  static Duration scaled(Duration span, std::int64_t by, std::int64_t of) {
    const std::int64_t whole = span.count() / of;
    const std::int64_t rest = span.count() % of;
    return Duration{whole * by + rest * by / of};
  }
};

}  // namespace proa::testing
