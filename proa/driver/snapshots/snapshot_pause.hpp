#pragma once

#include <memory>
#include <optional>

#include "proa/base/logger.hpp"
#include "proa/driver/turn/deadline_timer.hpp"
#include "proa/model/messages.hpp"
#include "proa/port/transport.hpp"

namespace proa::driver {

/// Delays the answer to a leader that sends snapshots in vain. A leader sends the next one soon
/// after the answer, and hashicorp/raft without any pause, so a snapshot of gigabytes would use up
/// the network and the disk. Threads: the loop.
class SnapshotPause {
 public:
  /// Shorter than the 10 s for which hashicorp/raft usually waits for the answer.
  static constexpr Duration kPause = std::chrono::seconds{5};
  /// The same snapshot may come a second time because the connection broke before the answer.
  static constexpr unsigned kSameMax = 2;

  SnapshotPause(std::shared_ptr<Runtime> runtime, std::shared_ptr<Logger> logger)
      : runtime_(std::move(runtime)),
        logger_(std::move(logger)),
        timer_(runtime_, [this] { release(); }) {}

  /// Returns a callback that answers the request through `respond`, perhaps after the pause. It
  /// must not run after this object is destroyed.
  Respond delaying(const InstallSnapshotRequest& request, Respond respond);
  /// The next answer is this error, after the pause.
  void refuse_next(Error why) { refusal_ = std::move(why); }
  /// Answers at once.
  void release();

 private:
  struct Held {
    Respond respond = {};
    Result<Reply> reply;
  };
  void answer(const InstallSnapshotRequest& request, Respond respond, Result<Reply> reply);
  bool is_in_vain(const InstallSnapshotRequest& request, const Result<Reply>& reply);

  std::shared_ptr<Runtime> runtime_;
  std::shared_ptr<Logger> logger_;
  DeadlineTimer timer_;
  std::optional<Held> held_ = {};
  std::optional<Error> refusal_ = {};
  LogPosition installed_ = {};  ///< the end of the last snapshot that was acknowledged
  unsigned times_ = 0;          ///< how often it was, in a row
};

}  // namespace proa::driver
