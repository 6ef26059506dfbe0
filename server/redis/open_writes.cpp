#include "server/redis/open_writes.hpp"

namespace proa::server {

void OpenWrites::remove(Amount answered) {
  open_ -= answered;
  resume_later();
}

void OpenWrites::resume_later() {
  if (waiting_.empty() || std::exchange(will_resume_, true)) return;
  runtime_->at_turn_end([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->resume_waiting();
  });
}

/// Ends, since a connection waits again only after it has used its share.
void OpenWrites::resume_waiting() {
  will_resume_ = false;
  const Instant end = runtime_->now() + per_turn_;
  while (!waiting_.empty() && has_room()) {
    Fn<void()> resume = std::move(waiting_.front());
    waiting_.pop_front();
    share_end_ = open_;
    share_end_ += {kWritesPerShare, kBytesPerShare};
    resume();
    share_end_ = {};
    if (runtime_->now() >= end) return resume_later();
  }
}

}  // namespace proa::server
