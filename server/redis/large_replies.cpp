#include "server/redis/large_replies.hpp"

namespace proa::server {

// While connections wait, the limit is reached except in begin_turn(). So no other one passes them.
bool LargeReplies::may_send(std::size_t bytes) {
  if (bytes < kBytesMin) return true;
  if (sent_ >= kBytesPerTurn) return false;
  if (sent_ == 0) {
    runtime_->at_turn_end([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->begin_turn();
    });
  }
  sent_ += bytes;
  return true;
}

void LargeReplies::begin_turn() {
  sent_ = 0;
  while (!waiting_.empty() && sent_ < kBytesPerTurn) {
    Fn<void()> send = std::move(waiting_.front());
    waiting_.pop_front();
    send();
  }
}

}  // namespace proa::server
