#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "proa/base/time.hpp"

namespace proa::detail {

/// Decides which of two threads runs the loop. The other one is the substitute. The loop's thread
/// may run a task that could block, as long as a substitute is there: it takes the loop over if the
/// task lasts longer than kTaskMax to twice that. The blocked thread is the next substitute.
/// Without such tasks the substitute sleeps. Threads: as each method says.
class LoopTakeover {
 public:
  static constexpr Duration kTaskMax = std::chrono::milliseconds{10};

  /// On the loop's thread before a task that could block. False: there is no substitute, since the
  /// other thread is still blocked, so the task must run elsewhere.
  [[nodiscard]] bool begin_task();
  /// On the same thread after the task. False: the other thread runs the loop.
  [[nodiscard]] bool end_task();

  /// Makes the calling thread the substitute. True: it runs the loop from here on. False: stop()
  /// was called.
  bool wait_for_loop();
  void stop();  ///< any thread

 private:
  using Lock = std::unique_lock<std::mutex>;
  /// After so many checks without a new task the substitute sleeps until the next one.
  static constexpr int kIdleChecksMax = 100;

  void wait_for_next_check(Lock& lock, int idle_checks);

  std::mutex mutex_;  ///< guards all below
  std::condition_variable wake_;
  std::uint64_t tasks_ = 0;  ///< that have begun
  bool task_runs_ = false;   ///< on the thread that runs the loop
  bool has_substitute_ = false;
  bool sleeps_ = false;  ///< the substitute, until the next task begins
  bool stopping_ = false;
};

}  // namespace proa::detail
