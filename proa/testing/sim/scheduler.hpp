#pragma once

#include <cstdint>
#include <vector>

#include "proa/base/fn.hpp"
#include "proa/base/time.hpp"
#include "proa/testing/sim/choices.hpp"

namespace proa::testing {

/// Identifies a scheduled event. The default value identifies none.
struct EventId {
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;
  friend bool operator==(const EventId&, const EventId&) = default;
};

/// The virtual clock of a simulation and its future events. Events run in the order of their times,
/// and at the same time in the order in which they were scheduled. Two runs of one seed have the
/// same events, which the trace hash over all of them shows. Threads: one.
class Scheduler {
 public:
  /// `deck` records or plays every decision. It must outlive the scheduler.
  explicit Scheduler(std::uint64_t seed, TapeDeck* deck = nullptr);
  /// Drops the events that are left. What they own may still cancel and schedule events.
  ~Scheduler();
  Scheduler(Scheduler&&) = default;
  Scheduler& operator=(Scheduler&&) = default;

  Instant now() const { return now_; }
  Choices& random() { return random_; }

  /// `tag` names the kind of event in the trace hash.
  EventId at(Instant due, std::uint32_t tag, Fn<void()> task);
  EventId after(Duration delay, std::uint32_t tag, Fn<void()> task) {
    return at(now_ + delay, tag, std::move(task));
  }
  void cancel(EventId event);  ///< ignored if it has run or was cancelled

  bool run_next();  ///< false: no event is left, or the limit is reached
  void stop_after(std::uint64_t events) { events_max_ = events; }
  bool stopped() const { return events_run_ >= events_max_; }
  bool empty() const { return live_ == 0; }

  void trace(std::uint64_t fact) { hash_ = (hash_ ^ fact) * 0x9E3779B97F4A7C15U + (hash_ >> 29); }
  std::uint64_t trace_hash() const { return hash_; }
  std::uint64_t events_run() const { return events_run_; }

 private:
  struct Slot {
    Fn<void()> task = {};
    std::uint32_t generation = 1;
    std::uint32_t tag = 0;
  };
  struct Item {
    Instant due = {};
    std::uint64_t sequence = 0;
    EventId event = {};
  };
  /// Whether `a` runs later than `b`; makes the standard heap a min-heap.
  static bool later(const Item& a, const Item& b) {
    return a.due != b.due ? a.due > b.due : a.sequence > b.sequence;
  }
  void bring_near();
  Fn<void()> release(EventId event);

  Instant now_ = {};
  Choices random_;
  /// The events before `horizon_`, the next one last. Nearly all events are due within a
  /// millisecond, so this list is short, and faster than the heap.
  std::vector<Item> near_;
  std::vector<Item> heap_;  ///< the rest
  Instant horizon_ = {};
  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::uint64_t next_sequence_ = 0;
  std::uint64_t live_ = 0;
  std::uint64_t events_run_ = 0;
  std::uint64_t events_max_ = UINT64_MAX;
  std::uint64_t hash_;
};

}  // namespace proa::testing
