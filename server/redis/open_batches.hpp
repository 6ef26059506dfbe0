#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "proa/base/fn.hpp"
#include "proa/port/runtime.hpp"

namespace proa::server {

/// Limits the unanswered batches of all connections, so that Raft seldom refuses one and each
/// client has its turn soon. The more batches are open, the fewer requests a new one takes. Large
/// writes wait for each other. Threads: the loop.
class OpenBatches : public std::enable_shared_from_this<OpenBatches> {
 public:
  static constexpr std::size_t kSharedRequests = 32768;
  static constexpr std::size_t kShareMin = 16;
  /// A quarter of the leader's inbox, which also takes the writes that followers forward.
  static constexpr std::size_t kWrittenBytesMax = std::size_t{64} << 20;
  static constexpr std::size_t kLargeWriteBytes = std::size_t{16} << 10;

  explicit OpenBatches(std::shared_ptr<Runtime> runtime) : runtime_(std::move(runtime)) {}

  /// The requests that a new batch may have.
  std::size_t share() const {
    return std::max(kSharedRequests / (batches_ + waiting_.size() + 1), kShareMin);
  }
  bool may_add(std::size_t written_bytes) const {
    return written_bytes < kLargeWriteBytes || (waiting_.empty() && has_room());
  }
  /// After a refusal: `resume` runs when it may add its batch.
  void wait(Fn<void()> resume) { waiting_.push_back(std::move(resume)); }
  void add(std::size_t written_bytes);
  void remove(std::size_t written_bytes);

 private:
  bool has_room() const { return written_bytes_ < kWrittenBytesMax; }
  void resume_later();
  void resume_first();

  std::shared_ptr<Runtime> runtime_;
  std::deque<Fn<void()>> waiting_ = {};
  std::size_t batches_ = 0;
  std::size_t written_bytes_ = 0;
  bool will_resume_ = false;
};

}  // namespace proa::server
