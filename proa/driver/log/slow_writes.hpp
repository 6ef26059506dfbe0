#pragma once

#include <cstddef>
#include <memory>

#include "proa/base/logger.hpp"
#include "proa/base/time.hpp"
#include "proa/port/log_store.hpp"

namespace proa::driver {

/// Logs writes to the log that take so long that the server may soon be unable to lead. Threads:
/// the loop.
class SlowWrites {
 public:
  /// A write is slow after this part of the time that a leader has for it.
  static constexpr int kPartOfLimit = 4;
  /// Between two lines, unless a write takes twice as long as the last one that was logged.
  static constexpr Duration kPause = std::chrono::minutes{1};

  struct Write {
    Instant begun = {};
    Instant ended = {};
    std::size_t bytes = 0;
  };

  SlowWrites(std::shared_ptr<Logger> logger, Duration election_timeout)
      : logger_(std::move(logger)), election_timeout_(election_timeout) {}

  void set_election_timeout(Duration timeout) { election_timeout_ = timeout; }
  void note(const Write& write, const LogStore& log);

 private:
  std::shared_ptr<Logger> logger_;
  Duration election_timeout_;
  Instant logged_at_ = {};
  Duration logged_ = {};  ///< the duration in the last line; 0: none yet
};

}  // namespace proa::driver
