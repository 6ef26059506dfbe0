#pragma once

#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>

namespace proa {

/// A value with the mutex that guards it. Do no I/O and run no callbacks inside `with`. Threads:
/// any.
template <class T, class Mutex = std::mutex>
class Guarded {
 public:
  Guarded() = default;
  explicit Guarded(T value) : value_(std::move(value)) {}

  template <class F>
  decltype(auto) with(F&& use) {
    const std::lock_guard lock(mutex_);
    return std::forward<F>(use)(value_);
  }
  template <class F>
  decltype(auto) with(F&& use) const {
    const std::lock_guard lock(mutex_);
    return std::forward<F>(use)(std::as_const(value_));
  }
  /// Does not wait. std::nullopt: another thread may use the value.
  template <class F>
  std::optional<std::invoke_result_t<F, const T&>> try_with(F&& use) const {
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock.owns_lock()) return std::nullopt;
    return std::forward<F>(use)(std::as_const(value_));
  }

  T copy() const {
    const std::lock_guard lock(mutex_);
    return value_;
  }

 private:
  mutable Mutex mutex_;  ///< guards value_
  T value_ = {};
};

/// The thread that is inside `with` may call it again.
template <class T>
using ReentrantGuarded = Guarded<T, std::recursive_mutex>;

}  // namespace proa
