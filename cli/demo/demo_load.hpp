#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace proa::cli {

/// Clients that write each key once and remember the acknowledged ones. Threads: one; each client
/// has its own.
class DemoLoad {
 public:
  using Clock = std::chrono::steady_clock;

  /// @param pipeline  commands that a client has in flight
  DemoLoad(std::vector<std::string> addresses, std::size_t pipeline);
  ~DemoLoad() { stop(); }
  DemoLoad(const DemoLoad&) = delete;
  DemoLoad& operator=(const DemoLoad&) = delete;

  void stop();  ///< waits for the last replies
  std::uint64_t acknowledged() const { return acknowledged_.load(); }
  /// When the newest acknowledged write was acknowledged. Nothing: it was sent before `moment`.
  std::optional<Clock::time_point> acknowledged_after(Clock::time_point moment) const;
  /// The keys of all acknowledged writes. Call it after stop().
  std::vector<std::string> keys() const;

  static std::string value_of(const std::string& key) { return "value of " + key; }

 private:
  struct Writer {
    std::string address = {};
    std::string prefix = {};
    std::vector<std::uint64_t> numbers = {};  ///< of the acknowledged keys
    std::thread thread = {};
  };
  void write(Writer& writer);

  std::size_t pipeline_;
  std::atomic<bool> stopping_{false};
  std::atomic<std::uint64_t> acknowledged_{0};
  std::atomic<std::int64_t> sent_at_{0};          ///< of the newest acknowledged write
  std::atomic<std::int64_t> acknowledged_at_{0};  ///< of the same write
  std::vector<std::unique_ptr<Writer>> writers_ = {};
};

}  // namespace proa::cli
