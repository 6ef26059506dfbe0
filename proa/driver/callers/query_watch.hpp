#pragma once

#include <cstdint>
#include <optional>

#include "proa/base/time.hpp"

namespace proa::driver {

/// Measures for how long a batch of queries has had the fsm lane, without its wait for an earlier
/// call of the Applier. It learns the time only when it is asked. Threads: the loop.
class QueryWatch {
 public:
  /// The next batch comes after so many calls of the Applier.
  void before_batch(std::uint64_t calls_begun) {
    calls_before_ = calls_begun;
    since_.reset();
  }
  /// While the batch is unfinished. Nothing: it still waits.
  std::optional<Duration> has_run_for(Instant now, std::uint64_t calls_ended) {
    if (calls_ended < calls_before_) return std::nullopt;
    if (!since_) since_ = now;
    return now - *since_;
  }

 private:
  std::uint64_t calls_before_ = 0;
  std::optional<Instant> since_ = {};
};

}  // namespace proa::driver
