#include "proa/runtime/file_logger.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <utility>

#include "proa/runtime/os/clock.hpp"
#include "proa/runtime/os/system_error.hpp"
#include "proa/runtime/os/unique_fd.hpp"
#include "proa/runtime/queued_logger.hpp"

namespace proa {
namespace {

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

/// `2027-01-09T09:12:28.000042Z info  text`, with its line break.
std::string log_line(LogLevel level, std::string_view text, bool in_color) {
  constexpr std::array kNames{"trace", "debug", "info ", "warning", "error"};
  constexpr std::array kColors{"\033[37m", "\033[36m", "\033[32m", "\033[1;33m", "\033[1;31m"};
  const WallTime now = detail::wall_time();
  const std::time_t unix_seconds = now.unix_seconds;
  std::tm utc = {};
  ::gmtime_r(&unix_seconds, &utc);
  std::array<char, 32> seconds = {};
  std::string line{seconds.data(), std::strftime(seconds.data(), seconds.size(), "%FT%T.", &utc)};
  line += std::to_string(1'000'000 + now.nanoseconds / 1000).substr(1) + "Z ";
  const std::size_t at = std::to_underlying(level);
  line += in_color ? std::string{kColors.at(at)} + kNames.at(at) + "\033[m" : kNames.at(at);
  return line + " " + escaped(text) + "\n";
}

bool standard_error_shows_colors() {
  const char* const terminal = std::getenv("TERM");
  return ::isatty(STDERR_FILENO) == 1 && terminal != nullptr &&
         std::string_view{terminal} != "dumb";
}

/// Returns 0 or the number of the error.
int write_log_text(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(fd, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {  // another program has made standard error non-blocking
      pollfd room{.fd = fd, .events = POLLOUT, .revents = 0};
      ::poll(&room, 1, -1);
    } else if (errno != EINTR) {
      return errno;
    }
  }
  return 0;
}

Result<detail::UniqueFd> open_log_file(const std::string& path) {
  std::error_code reported_by_open;
  std::filesystem::create_directories(std::filesystem::path{path}.parent_path(), reported_by_open);
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
  if (fd < 0) return detail::file_failure("log to", path, errno);
  return detail::UniqueFd{fd};
}

/// Writes whole lines, on the thread of a QueuedLogger. It takes no lock of the C library, so the
/// process can end while a write blocks.
class LogOutput final : public ReopenableLogger {
 public:
  /// Without a path: standard error.
  LogOutput(std::string path, detail::UniqueFd file)
      : path_(std::move(path)), file_(std::move(file)) {}

  bool enabled(LogLevel) const override { return true; }

  void log(LogLevel level, std::string_view text) override {
    const bool is_line = text.ends_with('\n');  // all but the queue's note of dropped lines
    const int error = write_log_text(path_.empty() ? STDERR_FILENO : file_.get(),
                                     is_line ? std::string{text} : log_line(level, text, false));
    if (std::exchange(last_error_, error) == error || error == 0 || path_.empty()) return;
    const Failure why = detail::file_failure("log to", path_, error);
    write_log_text(STDERR_FILENO, log_line(LogLevel::error, why.error.detail, false));
  }

  /// The descriptor keeps its number, so the writing thread needs no lock.
  Result<void> reopen() override {
    if (path_.empty()) return {};
    PROA_TRY(const detail::UniqueFd opened, open_log_file(path_));
    if (::dup3(opened.get(), file_.get(), O_CLOEXEC) < 0)
      return detail::file_failure("log to", path_, errno);
    return {};
  }

 private:
  const std::string path_;
  const detail::UniqueFd file_;
  int last_error_ = 0;
};

/// Makes each line at once, so that it has the time of the call and not that of the write.
class FileLogger final : public ReopenableLogger {
 public:
  FileLogger(const LogOptions& options, std::shared_ptr<LogOutput> output,
             std::shared_ptr<QueuedLogger> queue)
      : level_(options.level),
        in_color_(options.file.empty() && standard_error_shows_colors()),
        output_(std::move(output)),
        queue_(std::move(queue)) {}

  bool enabled(LogLevel level) const override { return level >= level_; }
  void log(LogLevel level, std::string_view text) override {
    if (enabled(level)) queue_->log(level, log_line(level, text, in_color_));
  }
  void log_now(LogLevel level, std::string_view text) override {
    queue_->log_now(level, log_line(level, text, in_color_));
  }
  Result<void> reopen() override { return output_->reopen(); }

 private:
  const LogLevel level_;
  const bool in_color_;
  std::shared_ptr<LogOutput> output_;
  std::shared_ptr<QueuedLogger> queue_;
};

}  // namespace

Result<std::shared_ptr<ReopenableLogger>> make_reopenable_logger(const LogOptions& options) {
  detail::UniqueFd file;
  if (!options.file.empty()) {
    PROA_TRY(file, open_log_file(options.file));
  }
  auto output = std::make_shared<LogOutput>(options.file, std::move(file));
  PROA_TRY(auto queue, QueuedLogger::create(output));
  return std::make_shared<FileLogger>(options, std::move(output), std::move(queue));
}

Result<std::shared_ptr<Logger>> make_logger(const LogOptions& options) {
  PROA_TRY(std::shared_ptr<Logger> logger, make_reopenable_logger(options));
  return logger;
}

}  // namespace proa
