#pragma once

#include <chrono>
#include <memory>

#include "proa/base/logger.hpp"
#include "proa/base/time.hpp"
#include "proa/driver/turn/lane_task.hpp"
#include "proa/driver/turn/turn.hpp"
#include "proa/port/log_store.hpp"
#include "proa/port/stable_store.hpp"

namespace proa::driver {

/// Notices that the files of the running server were deleted, moved or replaced. Writes to the open
/// files still succeed then, but no start would find them. Threads: the loop.
class DataWatch {
 public:
  /// The stores are asked at most once in this time, so that a write costs no further system call.
  static constexpr Duration kCheckPause = std::chrono::milliseconds{100};

  struct Parts {
    std::shared_ptr<Runtime> runtime = {};
    std::shared_ptr<LogStore> logs = {};
    std::shared_ptr<StableStore> stable = {};
    std::shared_ptr<Logger> logger = {};
  };
  /// `lane` asks the stores, since a mount may hang. It and `turn` must outlive the watch.
  DataWatch(Parts parts, LaneExecutor& lane, Turn& turn);

  /// Once in every turn. Even an idle server has one with each heartbeat or check of its lease.
  void check(Instant now) {
    if (check_at_ <= now) ask();
  }
  bool is_lost() const { return is_lost_; }
  /// True now and then while the data is lost: a leader then tries to hand over.
  bool is_hand_over_due(Instant now);
  static Error refusal();

 private:
  void ask();
  void on_answer(bool is_lost);

  Parts parts_;
  LaneExecutor& lane_;
  Turn& turn_;
  Instant check_at_ = {};  ///< never, while the stores are asked or if they cannot tell
  Instant hand_over_at_ = {};
  bool is_lost_ = false;
  Lifetime lifetime_;
};

}  // namespace proa::driver
