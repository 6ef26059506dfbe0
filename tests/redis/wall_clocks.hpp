#pragma once

#include <cstddef>
#include <vector>

#include "proa/base/time.hpp"
#include "proa/testing/check/linearizability.hpp"

namespace proa::redis {

/// When a key with a deadline ceases to exist.
struct KeyEnd {
  Instant earliest = {};              ///< no client may find it expired before
  Instant latest = Instant::never();  ///< no request that begins later may find it
};

/// The wall clocks of all servers during a run. They differ and step, but run at the same rate.
/// Threads: one at a time.
class WallClocks {
 public:
  /// `ahead`: by server, the difference from simulated time.
  explicit WallClocks(std::vector<Duration> ahead);

  /// Sets the clock of a server at `at`, not before the last step. Returns the size of the step.
  Duration set(std::size_t server, Duration ahead, Instant at);

  /// For a request that lets a key exist for `lifetime`. Any server may have led and given it a
  /// time. Call it after the run, because a later step may bring an earlier time back.
  KeyEnd end_of_key(const testing::Operation& request, Duration lifetime) const;

 private:
  /// Without a step.
  struct Period {
    Instant begin = {};
    Instant end = Instant::never();
    Duration slowest = {};  ///< of all servers so far, ahead of simulated time
    Duration fastest = {};
  };
  void begin_period(Instant at);
  Duration lowest_during(const testing::Operation& request) const;
  Duration highest_until(Instant until) const;

  std::vector<Duration> ahead_;
  std::vector<Period> periods_ = {};
};

}  // namespace proa::redis
