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
  /// For shorter writes, it costs about as much as the reads gain.
  static constexpr Duration kInstantWriteMax = std::chrono::microseconds{100};
  /// The leader may have a shorter heartbeat timeout than this server.
  static constexpr Duration kEarlyHeartbeatMax = std::chrono::milliseconds{20};
  /// More reads are expected for so long after a read.
  static constexpr Duration kMemory = std::chrono::seconds{1};
  /// More overlaps are expected until so many writes have ended.
  static constexpr unsigned kWritesOfOverlap = 3;

  void on_read(Instant now) { reads_until_ = now + kMemory; }
  /// The read has reached a leader with entries that are not applied yet. So its callers read and
  /// write at once, and even a quick write would delay reads.
  void on_overlap() { overlapped_writes_ = kWritesOfOverlap; }
  /// Regular heartbeats come after a tenth of the timeout or later. Much earlier ones confirm
  /// reads.
  void on_heartbeat(Instant now, Duration heartbeat_timeout) {
    const Duration early = std::min(heartbeat_timeout / 20, kEarlyHeartbeatMax);
    if (now < std::exchange(next_heartbeat_, now + early)) on_read(now);
  }
  void on_written(Duration took) {
    write_time_ = (write_time_ * 7 + took) / 8;
    if (overlapped_writes_ > 0) --overlapped_writes_;
  }

  bool writes_are_slow() const { return kQuickWriteMax < write_time_; }
  bool write_delays_reads(Instant now) const {
    const Duration on_loop_max = overlapped_writes_ > 0 ? kInstantWriteMax : kQuickWriteMax;
    return now < reads_until_ && on_loop_max < write_time_;
  }

 private:
  Instant reads_until_ = {};
  Instant next_heartbeat_ = {};  ///< the earliest one that is not for a read
  Duration write_time_ = {};     ///< moving average
  unsigned overlapped_writes_ = 0;
};

}  // namespace proa::driver
