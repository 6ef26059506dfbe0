#include "server/redis/flush_queue.hpp"

#include <algorithm>

namespace proa::server {

void FlushQueue::add(Fn<void()> flush) {
  waiting_.push_back(std::move(flush));
  run_later();
}

void FlushQueue::run_later() {
  if (waiting_.empty() || std::exchange(will_run_, true)) return;
  runtime_->at_turn_end([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->run_some();
  });
}

/// A flush may add another one, which runs in a later turn.
void FlushQueue::run_some() {
  will_run_ = false;
  for (std::size_t left = std::min(waiting_.size(), kPerTurnMax); left > 0; --left) {
    Fn<void()> flush = std::move(waiting_.front());
    waiting_.pop_front();
    flush();
  }
  run_later();
}

}  // namespace proa::server
