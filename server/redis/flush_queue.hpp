#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "proa/base/fn.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// The connections that have new replies, go on after a pause, or finish. Each needs system calls,
/// and one commit or CLIENT KILL may add thousands. A turn of the loop takes only some of them, so
/// that the heartbeats leave in time. Threads: the loop.
class FlushQueue : public std::enable_shared_from_this<FlushQueue> {
 public:
  /// More than twice SocketEvents::kEventsMax: a request and its reply need a flush each.
  static constexpr std::size_t kPerTurnMax = 512;

  explicit FlushQueue(std::shared_ptr<Runtime> runtime) : runtime_(std::move(runtime)) {}

  /// `flush` runs at the end of a turn, after those before it. A connection adds one at a time, and
  /// one for each of its two timers while it closes.
  void add(Fn<void()> flush);

 private:
  void run_later();
  void run_some();

  std::shared_ptr<Runtime> runtime_;
  std::deque<Fn<void()>> waiting_ = {};
  bool will_run_ = false;
};

}  // namespace proa::server
