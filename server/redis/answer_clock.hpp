#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "proa/base/time.hpp"

namespace proa::server {

/// Tells how long the oldest request of a connection has waited for the server. The time counts
/// from its arrival, with three exceptions: large requests and pipelines that advance get more, and
/// the time while the client does not read is the client's. Threads: the loop.
class AnswerClock {
 public:
  /// Then the connection ends its requests. redis-py and go-redis send a write again after 3 to 5
  /// s.
  static constexpr Duration kLimit = std::chrono::milliseconds{2200};
  /// After kLimit: Raft has so long to tell which writes have not left this server.
  static constexpr Duration kWithdrawal = std::chrono::milliseconds{100};
  /// A write that has waited so long is dropped if its connection is reset. Younger ones are
  /// executed: a client that closes without reading its replies resets the connection too.
  static constexpr Duration kHeld = std::chrono::milliseconds{250};

  static constexpr std::size_t kOrdinaryBytes = std::size_t{1} << 20;
  static constexpr Duration kTimePerFurtherByte = std::chrono::microseconds{1};
  static constexpr Duration kTimePerAnswer = std::chrono::milliseconds{50};

  /// The requests behind those that the cluster has executed get kTimePerAnswer more for each.
  void on_executed(Instant arrived_at, std::size_t commands) {
    since_ = std::max(since_, arrived_at) + kTimePerAnswer * static_cast<Duration::rep>(commands);
  }
  /// Call it soon after on_executed: no request has more than kLimit from then on.
  void limit_to(Instant now) { since_ = std::min(since_, now); }
  void restart(Instant now) { since_ = now; }

  /// `bytes`: of all requests under way on the connection. The result may be negative.
  Duration waited(Instant now, Instant arrived_at, std::size_t bytes) const {
    const auto further = static_cast<Duration::rep>(bytes - std::min(bytes, kOrdinaryBytes));
    return (now - std::max(since_, arrived_at)) - kTimePerFurtherByte * further;
  }

 private:
  Instant since_ = {};
};

}  // namespace proa::server
