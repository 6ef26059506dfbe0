#pragma once

#include <memory>
#include <utility>
#include <vector>

namespace proa {

/// A connection that keeps messages until it is flushed. Threads: the loop.
class Flushable {
 public:
  virtual ~Flushable() = default;
  virtual void flush() = 0;  ///< runs no callback

 private:
  friend class FlushList;
  bool listed_ = false;
};

/// The connections with messages of this turn. They are written once, after the last message: an
/// earlier write would wake the receiver, which would then handle the turn in two parts, with a
/// sync for each. Threads: the loop.
class FlushList {
 public:
  void add(const std::shared_ptr<Flushable>& connection) {
    if (std::exchange(connection->listed_, true)) return;
    waiting_.push_back(connection);
  }

  void flush() {
    for (const auto& weak : waiting_) {
      const auto connection = weak.lock();
      if (connection == nullptr) continue;
      connection->listed_ = false;
      connection->flush();
    }
    waiting_.clear();
  }

 private:
  std::vector<std::weak_ptr<Flushable>> waiting_ = {};
};

}  // namespace proa
