#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "proa/base/bytes.hpp"
#include "proa/base/error.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/guarded.hpp"
#include "proa/port/runtime.hpp"

namespace proa {

/// Moves a stream of bytes between the loop and a lane: one producer, one consumer, at most
/// kChunksMax chunks in between. Neither side blocks. The producer must call finish before it is
/// destroyed, the consumer stop. After that call the other side posts nothing to its executor.
/// Threads: one for each side; stop from any thread.
class BytePipe {
 public:
  /// Enough that the next write of a FileSnapshotStore arrives during the current one.
  static constexpr std::size_t kChunksMax = 8;
  static constexpr std::size_t kChunkBytes = std::size_t{256} << 10;

  struct End {
    std::optional<Error> error = {};  ///< absent: the stream is complete
  };
  struct Pulled {
    SharedBytes chunk = {};       ///< absent if the pipe was empty
    std::optional<End> end = {};  ///< set once all chunks are pulled and the producer has ended
  };

  // The producer's side.
  bool try_push(SharedBytes chunk);  ///< false: full, or the consumer has stopped
  /// Ends the stream and drops the producer's callback. Only the first call counts.
  void finish(std::optional<Error> error);
  void when_pushable(Executor& where, Fn<void()> callback);  ///< once; also when the consumer stops
  std::optional<Error> stopped() const;  ///< the consumer's reason, if it has stopped

  // The consumer's side.
  Pulled try_pull();
  void when_pullable(Executor& where, Fn<void()> callback);  ///< once; also at the end or a stop
  /// Drops all chunks and refuses later ones. Runs both callbacks that are set.
  void stop(Error reason);

 private:
  struct Waiting {
    Executor* where = nullptr;
    Fn<void()> callback = {};
  };
  struct State {
    std::deque<SharedBytes> chunks = {};
    std::optional<End> end = {};
    std::optional<Error> stopped = {};
    Waiting producer = {};
    Waiting consumer = {};
  };
  static void wake(Waiting& waiting);

  /// Callbacks are posted under the lock, so that finish and stop wait for a post of the other
  /// side. An executor that drops a callback may thereby call the pipe again.
  ReentrantGuarded<State> state_;
};

}  // namespace proa
