#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "proa/base/assert.hpp"
#include "proa/base/fn.hpp"

namespace proa::detail {

/// The tasks that other threads post to the loop. The first post to a sleeping loop must wake it; a
/// loop that is awake looks here before it sleeps. Proa's own senders limit the posts they have in
/// flight (an inbox one, a lane one per task). A program that posts without a limit ends the
/// process at kPostsMax: a post cannot fail, and its sender may hold a lock that the loop needs, so
/// it cannot wait either. Threads: push, push_all and wait_for_wakes from any, the rest on the
/// loop.
class PostQueue {
 public:
  /// Calls `wake` if the loop sleeps. It holds no lock then, or the loop would wait again at once.
  template <class Wake>
  void push(Fn<void()> task, Wake wake) {
    std::unique_lock lock(mutex_);
    incoming_.push_back(std::move(task));
    if (!pushed()) return;
    ++wakes_;
    lock.unlock();
    wake();
    lock.lock();
    --wakes_;
    wake_returned_.notify_all();  // under the lock: the waiter destroys this queue
  }
  /// Waits until each `wake` has returned. The loop may run a task before that, and the task may be
  /// the last owner of what `wake` uses.
  void wait_for_wakes() {
    std::unique_lock lock(mutex_);
    wake_returned_.wait(lock, [this] { return wakes_ == 0; });
  }
  /// Queues tasks that run one after another. True: the loop sleeps and the caller must wake it.
  [[nodiscard]] bool push_all(std::vector<Fn<void()>>& tasks) {
    const std::lock_guard lock(mutex_);
    for (Fn<void()>& task : tasks)
      incoming_.push_back(std::move(task));
    return pushed();
  }

  /// Runs at most `max` tasks, including those posted meanwhile, and returns how many.
  std::size_t run(std::size_t max) {
    std::size_t done = 0;
    for (; done < max && (next_ < taken_.size() || take()); ++done) {
      Fn<void()> task = std::move(taken_[next_++]);
      task();
    }
    return done;
  }

  bool empty() const {
    if (next_ < taken_.size()) return false;
    const std::lock_guard lock(mutex_);
    return incoming_.empty();
  }

  /// True: the queue is empty, and the next push will ask for a wake.
  bool try_sleep() {
    if (next_ < taken_.size() || has_incoming_.load(std::memory_order_relaxed)) return false;
    const std::lock_guard lock(mutex_);
    asleep_ = incoming_.empty();
    return asleep_;
  }
  /// The loop calls this before any callback, which may post. A push at the same time may still ask
  /// for a wake, which then does nothing.
  void awake() { asleep_ = false; }

 private:
  static constexpr std::size_t kPostsMax = 1U << 22U;
  static constexpr const char* kTooManyPosts =
      "4,194,304 tasks wait for the loop, because the program adds callbacks (Future::then) or "
      "posts faster than the loop runs them: limit the calls whose callback has not run yet, also "
      "those refused as busy, and do not block in a callback";

  bool pushed() {
    if (incoming_.size() >= kPostsMax) assert_failed(kTooManyPosts, __FILE__, __LINE__);
    has_incoming_.store(true, std::memory_order_relaxed);
    return asleep_.exchange(false);
  }
  bool take() {
    taken_.clear();
    next_ = 0;
    // A post that is missed here is found by try_sleep().
    if (!has_incoming_.load(std::memory_order_relaxed)) return false;
    const std::lock_guard lock(mutex_);
    taken_.swap(incoming_);
    has_incoming_.store(false, std::memory_order_relaxed);
    return !taken_.empty();
  }

  mutable std::mutex mutex_;                ///< guards incoming_ and wakes_
  std::vector<Fn<void()>> incoming_;        ///< swapped with taken_, so that both keep their memory
  std::atomic<bool> has_incoming_ = false;  ///< written under the mutex
  std::atomic<bool> asleep_ = false;        ///< set under the mutex
  std::size_t wakes_ = 0;                   ///< calls of `wake` that have not returned
  std::condition_variable wake_returned_;
  std::vector<Fn<void()>> taken_;
  std::size_t next_ = 0;  ///< of taken_
};

}  // namespace proa::detail
