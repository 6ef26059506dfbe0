#include "proa/runtime/loop/loop_takeover.hpp"

#include <utility>

#include "proa/base/assert.hpp"

namespace proa::detail {

bool LoopTakeover::begin_task() {
  bool wakes = false;
  {
    const std::lock_guard lock(mutex_);
    PROA_ASSERT(!task_runs_);
    if (!has_substitute_) return false;
    ++tasks_;
    task_runs_ = true;
    wakes = std::exchange(sleeps_, false);
  }
  if (wakes) wake_.notify_one();
  return true;
}

/// A task that lost the loop was marked as ended by the substitute, and no other task began since:
/// there is no substitute before this thread becomes one.
bool LoopTakeover::end_task() {
  const std::lock_guard lock(mutex_);
  return std::exchange(task_runs_, false);
}

bool LoopTakeover::wait_for_loop() {
  Lock lock(mutex_);
  PROA_ASSERT(!has_substitute_);
  has_substitute_ = true;
  std::uint64_t seen = tasks_;
  for (int idle_checks = 0; !stopping_;) {
    wait_for_next_check(lock, idle_checks);
    if (stopping_) break;
    if (tasks_ != seen) {
      seen = tasks_;
      idle_checks = 0;
    } else if (task_runs_) {  // the same task as at the last check
      task_runs_ = false;
      has_substitute_ = false;
      return true;
    } else {
      ++idle_checks;
    }
  }
  has_substitute_ = false;
  return false;
}

void LoopTakeover::wait_for_next_check(Lock& lock, int idle_checks) {
  if (idle_checks < kIdleChecksMax) {
    wake_.wait_for(lock, kTaskMax, [this] { return stopping_; });
    return;
  }
  sleeps_ = true;
  wake_.wait(lock, [this] { return stopping_ || !sleeps_; });
  sleeps_ = false;
}

void LoopTakeover::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
}

}  // namespace proa::detail
