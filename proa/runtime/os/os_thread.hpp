#pragma once

#include <pthread.h>

#include <csignal>

#include "proa/base/fn.hpp"

namespace proa::detail {

/// While it exists, this thread blocks all signals but those of its own faults. A thread that it
/// starts meanwhile blocks them for good: they go to the threads of the embedding program.
class BlockedSignals {
 public:
  BlockedSignals();
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;
  ~BlockedSignals();

 private:
  sigset_t before_ = {};
};

/// A named thread with BlockedSignals. The destructor joins it, or detaches it if the thread itself
/// runs the destructor: the last reference to a runtime may go in a callback on its own loop.
class OsThread {
 public:
  OsThread() = default;
  OsThread(const OsThread&) = delete;
  OsThread& operator=(const OsThread&) = delete;
  ~OsThread();

  /// False: the system has no thread left. `name` has at most 15 characters. The stack has at
  /// least 8 MiB.
  bool start(const char* name, Fn<void()> body);
  void join();  ///< not on the thread itself
  /// Starts a thread that nothing waits for. Only for a system call that may take minutes and
  /// cannot be cancelled; `body` must own all that it uses. False: the system has no thread left.
  static bool start_detached(const char* name, Fn<void()> body);

 private:
  pthread_t thread_ = {};
  bool started_ = false;
};

}  // namespace proa::detail
