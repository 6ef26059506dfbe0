#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "proa/base/fn.hpp"
#include "proa/base/time.hpp"
#include "proa/port/runtime.hpp"

namespace proa::detail {

/// Timers ordered by due time, then by the order in which they were started. Starting and
/// cancelling need no system call. A cancelled timer stays in the heap until it is the earliest
/// or until half of the heap is cancelled timers. Threads: one.
class TimerHeap {
 public:
  TimerId start(Instant due, Fn<void()> task);
  void cancel(TimerId timer);  ///< ignored if the timer has run or was cancelled

  /// Runs the timers due at `now`, except those that one of them starts.
  void run_due(Instant now);
  /// The earliest due time, or Instant::never().
  Instant earliest() const { return heap_.empty() ? Instant::never() : heap_.front().due; }
  std::size_t places() const { return heap_.size(); }

 private:
  struct Slot {
    std::optional<Fn<void()>> task = {};
    std::uint32_t generation = 0;
  };
  struct Place {
    Instant due = {};
    std::uint64_t sequence = 0;
    TimerId timer = {};
  };
  /// For std::push_heap, so that the earliest timer comes first.
  static bool later(const Place& a, const Place& b) {
    return a.due != b.due ? a.due > b.due : a.sequence > b.sequence;
  }
  Slot* slot_of(TimerId timer);
  std::optional<Fn<void()>> release(TimerId timer);
  void drop_cancelled_at_front();
  void drop_cancelled();

  std::vector<Place> heap_;
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::vector<TimerId> due_;  ///< of run_due
  std::size_t live_ = 0;      ///< timers that will run
  std::uint64_t next_sequence_ = 0;
};

}  // namespace proa::detail
