#pragma once

#include <utility>

#include "proa/core/input.hpp"
#include "proa/port/future.hpp"

namespace proa::driver {

/// What the parts of a Driver ask of it. Threads: the loop.
class Turn {
 public:
  virtual ~Turn() = default;

  /// Gives the core an input. The Driver carries out the effects when the turn's input has ended.
  virtual void step(const core::Input& input) = 0;
  /// Has the Driver take the core's effects and start waiting work, in this turn or, if its input
  /// has ended, in the next one.
  virtual void request_turn() = 0;
  /// Runs `task` after the effects of the turn are carried out. Callers are completed there.
  virtual void at_turn_end(Fn<void()> task) = 0;
  /// Stops the server because its disk or its state machine has failed.
  virtual void stop_after(Error why) = 0;
  /// A read of the log that began at `from` has found damage.
  virtual void on_damaged_log(LogIndex /*from*/, const Error& why) { stop_after(why); }
  /// Adds Config::published of the leader that the error names, if that text is known.
  virtual void name_published(Error&) const {}
  /// Answers Raft::read_index at the end of a turn, when this server has applied `index`.
  virtual void complete_read(Promise<LogIndex> promise, LogIndex index) { promise.complete(index); }

  template <class T>
  void complete_at_turn_end(Promise<T> promise, Result<T> result) {
    at_turn_end([promise = std::move(promise), result = std::move(result)]() mutable {
      promise.complete(std::move(result));
    });
  }
};

}  // namespace proa::driver
