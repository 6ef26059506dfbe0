#pragma once

#include <memory>
#include <string>

#include "proa/base/logger.hpp"
#include "proa/base/result.hpp"

namespace proa {

struct LogOptions {
  LogLevel level = LogLevel::info;  ///< lines below it are dropped
  std::string file = {};            ///< appended to; empty: standard error
};

/// A logger whose file can be opened again. Threads: any.
class ReopenableLogger : public Logger {
 public:
  /// Opens the log file by its name, for example after logrotate has renamed it. Does nothing for
  /// standard error. Errors: io_error; later lines then go to the old file.
  virtual Result<void> reopen() = 0;
};

/// Logs lines with UTC time and level. They pass a QueuedLogger with its limits, so that a stalled
/// terminal or disk does not stall the loop. It indents further lines of a message, and escapes
/// control characters other than tabs. It tells standard error if the file cannot be written.
/// Threads: any. Errors: io_error.
Result<std::shared_ptr<ReopenableLogger>> make_reopenable_logger(const LogOptions& options = {});
Result<std::shared_ptr<Logger>> make_logger(const LogOptions& options = {});

}  // namespace proa
