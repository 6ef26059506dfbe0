#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <utility>

#include "proa/port/runtime.hpp"

namespace proa::detail {

/// Spreads the steps of handshakes over turns. A signature takes up to several milliseconds, so a
/// thousand clients that connect at once would delay heartbeats. A connection has at most two steps
/// here. Threads: the loop.
class HandshakeQueue : public std::enable_shared_from_this<HandshakeQueue> {
 public:
  explicit HandshakeQueue(Runtime& runtime) : runtime_(runtime) {}

  void add(Fn<void()> step) {
    steps_.push_back(std::move(step));
    run_later();
  }

 private:
  static constexpr Duration kTimePerTurn = std::chrono::milliseconds{2};

  void run_later() {
    if (steps_.empty() || std::exchange(will_run_, true)) return;
    runtime_.at_turn_end([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->run();
    });
  }
  void run() {
    const Instant until = runtime_.now() + kTimePerTurn;
    do {
      Fn<void()> step = std::move(steps_.front());
      steps_.pop_front();
      step();
    } while (!steps_.empty() && runtime_.now() < until);
    will_run_ = false;
    run_later();
  }

  Runtime& runtime_;
  std::deque<Fn<void()>> steps_ = {};
  bool will_run_ = false;
};

}  // namespace proa::detail
