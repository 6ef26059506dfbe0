#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "proa/base/fn.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// Limits the bytes of large replies that leave in one turn of the loop: thousands of clients may
/// get such replies at once, and the heartbeats must leave in time. The connections beyond the
/// limit send in later turns, in the order in which they came. Threads: the loop.
class LargeReplies : public std::enable_shared_from_this<LargeReplies> {
 public:
  static constexpr std::size_t kBytesMin = std::size_t{32} << 10;  ///< less never waits
  static constexpr std::size_t kBytesPerTurn = std::size_t{8} << 20;

  explicit LargeReplies(std::shared_ptr<Runtime> runtime) : runtime_(std::move(runtime)) {}

  /// Counts the bytes if a connection may send them now.
  bool may_send(std::size_t bytes);
  /// After a refusal, once for a connection: `send` runs when may_send() is true for it.
  void wait(Fn<void()> send) { waiting_.push_back(std::move(send)); }

 private:
  void begin_turn();

  std::shared_ptr<Runtime> runtime_;
  std::deque<Fn<void()>> waiting_ = {};
  std::size_t sent_ = 0;  ///< not 0: begin_turn() is to come
};

}  // namespace proa::server
