#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "proa/base/logger.hpp"
#include "proa/base/result.hpp"

namespace proa {

/// Passes lines on to another logger, on a thread of its own. So a logger that blocks, because no
/// program reads its pipe, does not stop the server. make_logger has a QueuedLogger already.
///
/// Beyond `lines_max` waiting lines the oldest are dropped; a line tells how many. The destructor
/// returns once all lines are passed on and the other logger is released, or if that one blocks for
/// a second. The thread then keeps it until it returns. Threads: any.
class QueuedLogger final : public Logger {
 public:
  static constexpr std::size_t kLinesMax = 8192;

  /// Errors: invalid_config (no logger, or `lines_max` is 0), io_error (the system has no thread
  /// left).
  static Result<std::shared_ptr<QueuedLogger>> create(std::shared_ptr<Logger> to,
                                                      std::size_t lines_max = kLinesMax);
  ~QueuedLogger() override;
  QueuedLogger(const QueuedLogger&) = delete;
  QueuedLogger& operator=(const QueuedLogger&) = delete;

  bool enabled(LogLevel level) const override;
  void log(LogLevel level, std::string_view text) override;
  /// Returns once the other logger has the line, or takes none for a second.
  void log_now(LogLevel level, std::string_view text) override;
  std::uint64_t dropped() const;  ///< lines since the start

 private:
  class Queue;
  explicit QueuedLogger(std::shared_ptr<Queue> queue);

  std::shared_ptr<Queue> queue_;
};

}  // namespace proa
