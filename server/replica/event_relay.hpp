#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "kv/events.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/guarded.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// Brings the events of the store to the loop, in their order. Threads: the loop, unless a function
/// says otherwise.
class EventRelay : public std::enable_shared_from_this<EventRelay> {
 public:
  /// While so much waits for the loop, a gap replaces further events.
  static constexpr std::size_t kBytesMax = std::size_t{64} << 20;

  EventRelay(std::weak_ptr<Runtime> runtime, Fn<void(const kv::Events&)> listener)
      : runtime_(std::move(runtime)), listener_(std::move(listener)) {}

  void add(kv::Events events);  ///< any thread
  std::uint64_t added() const;  ///< any thread; the number of calls of `add`
  /// Passes the events of the first `added` calls on now, also while they are held.
  void pass_on(std::uint64_t added = UINT64_MAX);
  /// Later events must not pass the reply of a read on another thread.
  void hold() { is_held_ = true; }
  bool is_held() const { return is_held_; }
  void release();

 private:
  struct Waiting {
    kv::Events events = {};
    std::size_t bytes = 0;
  };
  struct Queue {
    std::deque<Waiting> waiting = {};
    std::size_t bytes = 0;
    std::uint64_t passed = 0;
  };

  std::weak_ptr<Runtime> runtime_;
  Fn<void(const kv::Events&)> listener_;
  Guarded<Queue> queue_ = {};
  bool is_held_ = false;
};

}  // namespace proa::server
