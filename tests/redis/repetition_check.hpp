#pragma once

#include <chrono>
#include <optional>
#include <utility>

#include "proa/testing/check/linearizability.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/reply_parser.hpp"

namespace proa::redis {

/// If the first reply of a pipeline asks the client to repeat it, all its writes must be refused.
/// That holds only for requests that had arrived, so the check needs a pipeline without gaps and a
/// late first reply.
class RepetitionCheck {
 public:
  explicit RepetitionCheck(Duration gap) : judges_next_(gap == Duration{}) {}

  /// Call it for each reply, in their order.
  bool holds(const testing::Operation& request, const std::optional<resp::ClientReply>& reply,
             Instant now) {
    const bool is_first = std::exchange(judges_next_, false);
    if (!reply) return true;
    if (is_first && now - request.called >= std::chrono::seconds{1})
      is_repeated_ = server::asks_to_repeat(reply->text);
    if (!is_repeated_ || request.kind == testing::Operation::Kind::read) return true;
    return reply->type == resp::ReplyType::error && !reply->text.starts_with("TIMEOUT");
  }

 private:
  bool judges_next_;
  bool is_repeated_ = false;
};

}  // namespace proa::redis
