#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "proa/base/time.hpp"

namespace proa::detail {

/// The time that a request spends on the network, there and back. A busy server answers late, so
/// this takes the quickest answer of the last one or two periods. Threads: one at a time.
class RoundTrip {
 public:
  static constexpr Duration kPeriod = std::chrono::seconds{2};

  void add(Instant sent_at, Instant now) {
    if (period_ends_ <= now) {
      before_ = current_;
      current_ = Duration::max();
      period_ends_ = now + kPeriod;
    }
    current_ = std::min(current_, now - sent_at);
  }
  /// 0 before the first answer.
  Duration shortest() const {
    return current_ == Duration::max() ? Duration{} : std::min(before_, current_);
  }

 private:
  Duration current_ = Duration::max();
  Duration before_ = Duration::max();
  Instant period_ends_ = {};
};

/// Between nearer servers, a request that waits for the one before it loses little time.
constexpr bool is_distant(Duration round_trip) {
  return round_trip >= std::chrono::milliseconds{1};
}

/// The time between requests of which `count` are sent in a round trip. It has a lower limit, since
/// each request costs system calls on both servers. Duration::max(): the servers are not distant.
constexpr Duration gap_between(std::size_t count, Duration round_trip) {
  constexpr Duration kGapMin = std::chrono::microseconds{250};
  if (!is_distant(round_trip)) return Duration::max();
  return std::max(round_trip / static_cast<Duration::rep>(count), kGapMin);
}

}  // namespace proa::detail
