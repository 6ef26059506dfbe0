#pragma once

#include <algorithm>
#include <cstddef>

#include "proa/base/time.hpp"

namespace proa::server {

/// Limits the rate of large answers that a leader sends for reads at its followers. The loop copies
/// each of them, and must send heartbeats too. A read without an answer waits until its follower
/// has applied the read index. Threads: the loop.
class LargeAnswers {
 public:
  static constexpr std::size_t kBytesMin = std::size_t{32} << 10;
  static constexpr Duration kTimePerByte = std::chrono::nanoseconds{50};  ///< 20 MB a second
  static constexpr Duration kBurst = std::chrono::milliseconds{100};

  /// Counts these bytes of an answer of at least kBytesMin, if they may be sent.
  bool may_send(Instant now, std::size_t bytes) {
    if (now + kBurst < used_until_) return false;
    used_until_ = std::max(used_until_, now) + kTimePerByte * static_cast<Duration::rep>(bytes);
    return true;
  }

 private:
  Instant used_until_ = {};
};

}  // namespace proa::server
