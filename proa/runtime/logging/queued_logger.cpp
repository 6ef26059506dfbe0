#include "proa/runtime/queued_logger.hpp"

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <string>
#include <utility>

#include "proa/runtime/os/os_thread.hpp"
#include "proa/runtime/os/system_error.hpp"

namespace proa {
namespace {

constexpr std::chrono::seconds kSilenceMax{1};  // of a logger that is waited for

}  // namespace

/// Shared with the thread, which may outlive the QueuedLogger.
class QueuedLogger::Queue {
 public:
  struct Line {
    LogLevel level = LogLevel::info;
    std::string text = {};
    bool is_urgent = false;  ///< for Logger::log_now
  };

  Queue(std::shared_ptr<Logger> to, std::size_t lines_max)
      : to_(std::move(to)), lines_max_(lines_max) {}

  const Logger& to() const { return *to_; }

  void add(Line line) {
    const std::lock_guard lock(mutex_);
    if (lines_.size() == lines_max_) {
      lines_.pop_front();
      ++dropped_;
    }
    lines_.push_back(std::move(line));
    ++added_;
    changed_.notify_all();
  }

  std::uint64_t dropped() const {
    const std::lock_guard lock(mutex_);
    return dropped_;
  }

  /// Returns once all lines until now are passed on, or after a second without progress.
  void drain() {
    std::unique_lock lock(mutex_);
    const std::uint64_t until = added_;
    bool goes_on = true;
    while (goes_on && passed_ + dropped_ < until) {
      goes_on = changed_.wait_for(lock, kSilenceMax,
                                  [this, before = passed_] { return passed_ != before; });
    }
  }

  /// Waits until the thread has released the other logger, unless that one is blocked. The process
  /// may end before the thread.
  void end() {
    std::unique_lock lock(mutex_);
    ended_ = true;
    changed_.notify_all();
    if (passed_ + dropped_ == added_)
      changed_.wait_for(lock, kSilenceMax, [this] { return released_; });
  }

  /// On the thread.
  void run() {
    std::unique_lock lock(mutex_);
    for (;;) {
      changed_.wait(lock, [this] { return ended_ || !lines_.empty(); });
      if (ended_) break;
      const Line line = std::move(lines_.front());
      lines_.pop_front();
      const std::uint64_t missing = dropped_ - std::exchange(reported_, dropped_);
      lock.unlock();
      pass(line, missing);
      lock.lock();
      ++passed_;
      changed_.notify_all();
    }
    lock.unlock();
    to_.reset();
    lock.lock();
    released_ = true;
    changed_.notify_all();
  }

 private:
  void pass(const Line& line, std::uint64_t missing) {
    if (missing > 0) {
      to_->log(LogLevel::warn, std::to_string(missing) +
                                   " log lines were dropped here, because the logger was blocked");
    }
    line.is_urgent ? to_->log_now(line.level, line.text) : to_->log(line.level, line.text);
  }

  std::shared_ptr<Logger> to_;
  const std::size_t lines_max_;

  mutable std::mutex mutex_;  ///< guards all fields below
  std::condition_variable changed_;
  std::deque<Line> lines_;
  bool ended_ = false;
  bool released_ = false;  ///< `to_`
  std::uint64_t added_ = 0;
  std::uint64_t passed_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t reported_ = 0;  ///< of `dropped_`
};

Result<std::shared_ptr<QueuedLogger>> QueuedLogger::create(std::shared_ptr<Logger> to,
                                                           std::size_t lines_max) {
  if (to == nullptr) return fail(Errc::invalid_config, "QueuedLogger needs a logger, not nullptr");
  if (lines_max == 0) {
    return fail(Errc::invalid_config, "QueuedLogger: lines_max is 0; give at least 1");
  }
  auto queue = std::make_shared<Queue>(std::move(to), lines_max);
  if (!detail::OsThread::start_detached("proa-logger", [queue] { queue->run(); }))
    return detail::no_thread_left();
  return std::shared_ptr<QueuedLogger>{new QueuedLogger{std::move(queue)}};
}

QueuedLogger::QueuedLogger(std::shared_ptr<Queue> queue) : queue_(std::move(queue)) {}

QueuedLogger::~QueuedLogger() {
  queue_->drain();
  queue_->end();
}

bool QueuedLogger::enabled(LogLevel level) const { return queue_->to().enabled(level); }

void QueuedLogger::log(LogLevel level, std::string_view text) {
  queue_->add({.level = level, .text = std::string{text}});
}

void QueuedLogger::log_now(LogLevel level, std::string_view text) {
  queue_->add({.level = level, .text = std::string{text}, .is_urgent = true});
  queue_->drain();
}

std::uint64_t QueuedLogger::dropped() const { return queue_->dropped(); }

}  // namespace proa
