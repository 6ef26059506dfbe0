#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include "proa/base/logger.hpp"
#include "proa/base/time.hpp"
#include "proa/port/log_store.hpp"
#include "proa/port/stable_store.hpp"

namespace proa::driver {

/// Notices that the files of the running server were deleted, moved or replaced. Writes to the open
/// files still succeed then, but no start would find them. Threads: the loop.
class DataWatch {
 public:
  /// The stores are asked at most once in this time, so that a write costs no further system call.
  static constexpr Duration kCheckPause = std::chrono::milliseconds{100};

  DataWatch(std::shared_ptr<LogStore> logs, std::shared_ptr<StableStore> stable,
            std::shared_ptr<Logger> logger)
      : logs_(std::move(logs)), stable_(std::move(stable)), logger_(std::move(logger)) {}

  /// Returns is_lost().
  bool check(Instant now) {
    if (check_at_ <= now) ask(now);
    return is_lost_;
  }
  bool is_lost() const { return is_lost_; }
  /// True now and then while the data is lost: a leader then tries to hand over.
  bool is_hand_over_due(Instant now);
  static Error refusal();

 private:
  void ask(Instant now);

  std::shared_ptr<LogStore> logs_;
  std::shared_ptr<StableStore> stable_;
  std::shared_ptr<Logger> logger_;
  Instant check_at_ = {};
  Instant hand_over_at_ = {};
  bool is_lost_ = false;
};

}  // namespace proa::driver
