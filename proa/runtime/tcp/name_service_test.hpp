#pragma once

#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <string>
#include <utility>

namespace proa::detail {

/// Replaces the name service of this test program; host_names_test.cpp has its getaddrinfo().
/// Threads: any.
class NameService {
 public:
  /// Never destroyed: the thread of a lookup may still wait here when the process ends.
  static NameService& get() {
    static NameService& service = *new NameService;
    return service;
  }
  void wait_for_release() {
    std::unique_lock lock(mutex_);
    ++asked_;
    changed_.notify_all();
    changed_.wait(lock, [this] { return released_; });
  }
  void wait_until_asked(std::size_t times) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return asked_ == times; });
  }
  std::size_t asked() {
    const std::lock_guard lock(mutex_);
    return asked_;
  }
  /// The names that end in ".moves" lead to this address from now on.
  void move_to(std::string address) {
    const std::lock_guard lock(mutex_);
    address_ = std::move(address);
  }
  std::string look_up_moving() {
    const std::lock_guard lock(mutex_);
    ++moving_lookups_;
    return address_;
  }
  std::size_t moving_lookups() {
    const std::lock_guard lock(mutex_);
    return moving_lookups_;
  }
  void release(bool released) {
    const std::lock_guard lock(mutex_);
    released_ = released;
    asked_ = 0;
    changed_.notify_all();
  }

 private:
  std::mutex mutex_;  ///< guards all other fields
  std::condition_variable changed_;
  bool released_ = false;
  std::size_t asked_ = 0;  ///< lookups of silent names
  std::string address_ = "127.0.0.1";
  std::size_t moving_lookups_ = 0;
};

}  // namespace proa::detail
