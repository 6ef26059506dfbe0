#pragma once

#include <algorithm>
#include <utility>

#include "proa/base/time.hpp"

namespace proa::driver {

/// Decides whether a write of the log would keep reads waiting if it ran on the loop's thread. A
/// read needs the loop of the leader and that of a follower, but no disk. Threads: the loop.
class ReadLoad {
 public:
  /// For longer writes, waking the thread of the lane costs a tenth or less.
  static constexpr Duration kQuickWriteMax = std::chrono::microseconds{500};
  /// The leader may have a shorter heartbeat timeout than this server.
  static constexpr Duration kEarlyHeartbeatMax = std::chrono::milliseconds{20};
  /// More reads are expected for so long after a read.
  static constexpr Duration kMemory = std::chrono::seconds{1};

  void on_read(Instant now) { reads_until_ = now + kMemory; }
  /// Regular heartbeats come after a tenth of the timeout or later. Much earlier ones confirm
  /// reads.
  void on_heartbeat(Instant now, Duration heartbeat_timeout) {
    const Duration early = std::min(heartbeat_timeout / 20, kEarlyHeartbeatMax);
    if (now < std::exchange(next_heartbeat_, now + early)) on_read(now);
  }
  void on_written(Duration took) { write_time_ = (write_time_ * 7 + took) / 8; }

  bool write_delays_reads(Instant now) const {
    return now < reads_until_ && kQuickWriteMax < write_time_;
  }

 private:
  Instant reads_until_ = {};
  Instant next_heartbeat_ = {};  ///< the earliest one that is not for a read
  Duration write_time_ = {};     ///< moving average
};

}  // namespace proa::driver
