#include "proa/runtime/spdlog_logger.hpp"

#include <poll.h>
#include <spdlog/async_logger.h>
#include <spdlog/details/file_helper.h>
#include <spdlog/details/thread_pool.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <system_error>
#include <utility>

#include "proa/runtime/os/os_thread.hpp"
#include "proa/runtime/os/system_error.hpp"

namespace proa {
namespace {

constexpr std::size_t kLinesWaitingMax = 8192;

spdlog::level::level_enum level_of(LogLevel level) {
  switch (level) {
    case LogLevel::trace:
      return spdlog::level::trace;
    case LogLevel::debug:
      return spdlog::level::debug;
    case LogLevel::info:
      return spdlog::level::info;
    case LogLevel::warn:
      return spdlog::level::warn;
    case LogLevel::error:
      return spdlog::level::err;
  }
  return spdlog::level::err;
}

/// The size of the control character with which `text` begins in UTF-8. 0: it begins with a tab, a
/// line break or a printable character.
std::size_t control_bytes(std::string_view text) {
  const auto byte = [text](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  if (text.front() == '\t' || text.front() == '\n') return 0;
  if (byte(0) < 0x20 || byte(0) == 0x7f) return 1;
  return text.size() > 1 && byte(0) == 0xc2 && byte(1) >= 0x80 && byte(1) < 0xa0 ? 2 : 0;
}

/// Messages quote what other programs sent. That must neither look like a message of its own nor
/// control a terminal.
std::string escaped(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";  // as OpenSSL escapes names
  std::string shown;
  while (!text.empty()) {
    const std::size_t bytes = control_bytes(text);
    for (const char part : text.substr(0, bytes)) {
      const auto byte = static_cast<unsigned char>(part);
      shown += {'\\', kDigits[byte / 16], kDigits[byte % 16]};
    }
    if (bytes == 0) shown += text.front();
    if (text.starts_with('\n') && !text.starts_with("\n  ")) shown += "  ";
    text.remove_prefix(std::max<std::size_t>(bytes, 1));
  }
  return shown;
}

/// Standard error. Before it writes a line it waits until the line can be written without blocking,
/// so that a full pipe does not keep the program from ending.
class ErrorSink final : public spdlog::sinks::stderr_color_sink_mt {
 public:
  void log(const spdlog::details::log_msg& line) override {
    if (wait_for_room()) spdlog::sinks::stderr_color_sink_mt::log(line);
  }
  /// From now on lines are dropped if there is no room for them within a second.
  void end() { is_ending_ = true; }

 private:
  bool wait_for_room() {
    constexpr int kStepMilliseconds = 50;
    constexpr int kStepsMax = 20;
    pollfd error{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    while (::poll(&error, 1, steps_ < kStepsMax ? kStepMilliseconds : 0) <= 0) {
      if (is_ending_ && steps_++ >= kStepsMax) return false;
    }
    return true;
  }

  std::atomic<bool> is_ending_ = false;
  int steps_ = 0;  ///< since the end; used by the writing thread only
};

class FileSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit FileSink(std::string path) : path_(std::move(path)), file_(open()) {}
  void reopen() {
    std::unique_ptr<spdlog::details::file_helper> file = open();
    const std::lock_guard lock{mutex_};  // of base_sink, which holds it in sink_it_
    file_.swap(file);
  }

 private:
  std::unique_ptr<spdlog::details::file_helper> open() const {
    auto file = std::make_unique<spdlog::details::file_helper>();
    file->open(path_);
    return file;
  }
  void sink_it_(const spdlog::details::log_msg& line) override {
    spdlog::memory_buf_t text;
    formatter_->format(line, text);
    file_->write(text);
  }
  void flush_() override { file_->flush(); }

  const std::string path_;
  std::unique_ptr<spdlog::details::file_helper> file_;
};

class SpdlogLogger final : public ReopenableLogger {
 public:
  SpdlogLogger(std::shared_ptr<spdlog::details::thread_pool> writer, const LogOptions& options)
      : level_(options.level),
        file_(options.file.empty() ? nullptr : std::make_shared<FileSink>(options.file)),
        error_(options.file.empty() ? std::make_shared<ErrorSink>() : nullptr),
        logger_(std::make_shared<spdlog::async_logger>(
            "proa", file_ != nullptr ? spdlog::sink_ptr{file_} : spdlog::sink_ptr{error_}, writer,
            spdlog::async_overflow_policy::overrun_oldest)),
        writer_(std::move(writer)) {
    logger_->set_level(level_of(options.level));
    logger_->flush_on(spdlog::level::trace);
    logger_->set_formatter(std::make_unique<spdlog::pattern_formatter>(
        "%Y-%m-%dT%H:%M:%S.%fZ %^%-5l%$ %v", spdlog::pattern_time_type::utc));
  }
  ~SpdlogLogger() override {
    if (error_ != nullptr) error_->end();
  }

  bool enabled(LogLevel level) const override { return level >= level_; }
  void log(LogLevel level, std::string_view text) override {
    if (enabled(level)) logger_->log(level_of(level), spdlog::string_view_t{escaped(text)});
  }
  /// Lines that still wait for the writing thread may be lost.
  void log_now(LogLevel level, std::string_view text) override {
    if (error_ != nullptr) error_->end();
    for (const spdlog::sink_ptr& sink : logger_->sinks()) {
      sink->log({logger_->name(), level_of(level), spdlog::string_view_t{escaped(text)}});
      sink->flush();
    }
  }
  Result<void> reopen() override {
    try {
      if (file_ != nullptr) file_->reopen();
      return {};
    } catch (const std::exception& error) {
      return fail(Errc::io_error, error.what());
    }
  }

 private:
  const LogLevel level_;
  std::shared_ptr<FileSink> file_;    ///< or
  std::shared_ptr<ErrorSink> error_;  ///< standard error
  std::shared_ptr<spdlog::async_logger> logger_;
  std::shared_ptr<spdlog::details::thread_pool> writer_;  ///< ends first: writes the rest
};

Result<std::shared_ptr<spdlog::details::thread_pool>> start_writer() try {
  const detail::BlockedSignals blocked;
  return std::make_shared<spdlog::details::thread_pool>(kLinesWaitingMax, 1U);
} catch (const std::system_error&) {
  return detail::no_thread_left();
}

}  // namespace

Result<std::shared_ptr<ReopenableLogger>> make_reopenable_logger(const LogOptions& options) {
  PROA_TRY(auto writer, start_writer());
  try {
    return std::make_shared<SpdlogLogger>(std::move(writer), options);
  } catch (const std::exception& error) {
    return fail(Errc::io_error, "cannot log to " +
                                    (options.file.empty() ? "standard error" : options.file) +
                                    ": " + error.what());
  }
}

Result<std::shared_ptr<Logger>> make_logger(const LogOptions& options) {
  PROA_TRY(std::shared_ptr<Logger> logger, make_reopenable_logger(options));
  return logger;
}

}  // namespace proa
