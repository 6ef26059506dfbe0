#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "proa/base/fn.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// Limits the time that all connections spend on long work in one turn of the loop. Thousands of
/// clients may ask for such work at once, and the heartbeats must leave in time. The connections
/// beyond the limit go on in later turns, in the order in which they came. A single command is not
/// interrupted: one with a million arguments, or RESTORE of a large compressed dump, can cause an
/// election if the timeouts are much shorter than the default. Threads: the loop.
class LongWork : public std::enable_shared_from_this<LongWork> {
 public:
  /// While connections wait, a resumed one begins no step after so long.
  static constexpr Duration kShare = std::chrono::microseconds{200};
  // A connection with less at a time never waits.
  static constexpr std::size_t kRequestBytes = std::size_t{1} << 10;
  static constexpr std::size_t kReplyBytes = std::size_t{32} << 10;

  /// Each turn has one step at least, also if `per_turn` is 0.
  LongWork(std::shared_ptr<Runtime> runtime, Duration per_turn)
      : runtime_(std::move(runtime)), per_turn_(per_turn) {}

  /// Whether a connection may begin a step of long work now.
  bool may_begin();
  /// Ends the time of this turn, or the share of a resumed connection. `resume` runs later, and its
  /// first call of may_begin() returns true.
  void wait(Fn<void()> resume);

 private:
  Instant start_clock();
  void resume_waiting();

  std::shared_ptr<Runtime> runtime_;
  Duration per_turn_;
  std::deque<Fn<void()>> waiting_ = {};
  std::optional<Instant> deadline_ = {};  ///< set: resume_waiting() is to come
  bool is_first_step_ = false;            ///< of the connection that is being resumed
};

}  // namespace proa::server
