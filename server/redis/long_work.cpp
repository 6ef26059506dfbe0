#include "server/redis/long_work.hpp"

#include <algorithm>

namespace proa::server {

// While connections wait, the deadline has passed except in resume_waiting(). So no other
// connection passes them.
bool LongWork::may_begin() {
  if (deadline_) return std::exchange(is_first_step_, false) || runtime_->now() < *deadline_;
  deadline_ = start_clock();
  return true;
}

void LongWork::wait(Fn<void()> resume) {
  if (!deadline_) start_clock();
  deadline_ = Instant{};
  waiting_.push_back(std::move(resume));
}

/// Returns when the time of this turn ends.
Instant LongWork::start_clock() {
  runtime_->at_turn_end([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->resume_waiting();
  });
  return runtime_->now() + per_turn_;
}

void LongWork::resume_waiting() {
  deadline_.reset();
  if (waiting_.empty()) return;
  const Instant end = start_clock();
  do {
    Fn<void()> resume = std::move(waiting_.front());
    waiting_.pop_front();
    deadline_ = waiting_.empty() ? end : std::min(end, runtime_->now() + kShare);
    is_first_step_ = true;
    resume();
    is_first_step_ = false;
  } while (!waiting_.empty() && runtime_->now() < end);
  deadline_ = end;
}

}  // namespace proa::server
