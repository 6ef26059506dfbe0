#pragma once

#include <cstddef>
#include <cstring>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa {

template <class Signature>
class Fn;

/// A move-only function object. Callables of up to 48 bytes that move without throwing are stored
/// inline, others on the heap. Calling an empty one asserts.
template <class R, class... Args>
class Fn<R(Args...)> {
 public:
  Fn() = default;
  Fn(std::nullptr_t) {}  // NOLINT(google-explicit-constructor): an absent callback reads as nullptr

  template <class F>
    requires(!std::is_same_v<std::remove_cvref_t<F>, Fn> &&
             std::is_invocable_r_v<R, std::remove_cvref_t<F>&, Args...>)
  Fn(F&& callable) {  // NOLINT(google-explicit-constructor): lambdas convert at the call site
    using Callable = std::remove_cvref_t<F>;
    if constexpr (kFits<Callable>) {
      ::new (static_cast<void*>(storage_)) Callable(std::forward<F>(callable));
    } else {
      ::new (static_cast<void*>(storage_)) Callable*(new Callable(std::forward<F>(callable)));
    }
    operations_ = &kOperations<Callable>;
  }

  Fn(Fn&& other) noexcept { take(other); }
  Fn& operator=(Fn&& other) noexcept {
    if (this != &other) {
      reset();
      take(other);
    }
    return *this;
  }
  Fn(const Fn&) = delete;
  Fn& operator=(const Fn&) = delete;
  ~Fn() { reset(); }

  explicit operator bool() const { return operations_ != nullptr; }

  R operator()(Args... args) {  // NOLINT(performance-unnecessary-value-param): they are forwarded
    PROA_ASSERT(operations_ != nullptr);
    return operations_->call(storage_, std::forward<Args>(args)...);
  }

 private:
  static constexpr std::size_t kInlineBytes = 48;

  struct Operations {
    R (*call)(void*, Args&&...);
    void (*move)(void* from, void* to);  ///< nullptr: a copy of the bytes does it
    void (*destroy)(void*);              ///< nullptr: there is nothing to do
  };

  template <class F>
  static constexpr bool kFits =
      sizeof(F) <= kInlineBytes && alignof(F) <= alignof(std::max_align_t) &&
      std::is_nothrow_move_constructible_v<F>;

  template <class F>
  static F& target(void* storage) {
    if constexpr (kFits<F>) {
      return *std::launder(static_cast<F*>(storage));
    } else {
      return **std::launder(static_cast<F**>(storage));
    }
  }

  template <class F>
  static constexpr decltype(Operations::move) mover() {
    if constexpr (kFits<F> && !std::is_trivially_copyable_v<F>) {
      return [](void* from, void* to) {
        ::new (to) F(std::move(target<F>(from)));
        target<F>(from).~F();
      };
    } else {
      return nullptr;
    }
  }

  template <class F>
  static void destroy_target(void* storage) {
    if constexpr (kFits<F>) {
      target<F>(storage).~F();
    } else {
      delete &target<F>(storage);
    }
  }

  template <class F>
  static constexpr Operations kOperations{
      .call = [](void* storage, Args&&... args) -> R {
        return static_cast<R>(target<F>(storage)(std::forward<Args>(args)...));
      },
      .move = mover<F>(),
      .destroy = kFits<F> && std::is_trivially_destructible_v<F> ? nullptr : &destroy_target<F>,
  };

  void take(Fn& other) noexcept {
    if (other.operations_ == nullptr) return;
    operations_ = std::exchange(other.operations_, nullptr);
    if (operations_->move != nullptr) return operations_->move(other.storage_, storage_);
    std::memcpy(storage_, other.storage_, kInlineBytes);
  }

  void reset() noexcept {
    const Operations* const before = std::exchange(operations_, nullptr);
    if (before != nullptr && before->destroy != nullptr) before->destroy(storage_);
  }

  alignas(std::max_align_t) std::byte storage_[kInlineBytes] = {};
  const Operations* operations_ = nullptr;
};

}  // namespace proa
