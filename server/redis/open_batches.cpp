#include "server/redis/open_batches.hpp"

namespace proa::server {

void OpenBatches::add(std::size_t written_bytes) {
  ++batches_;
  written_bytes_ += written_bytes;
}

void OpenBatches::remove(std::size_t written_bytes) {
  --batches_;
  written_bytes_ -= written_bytes;
  resume_later();
}

void OpenBatches::resume_later() {
  if (waiting_.empty() || !has_room() || std::exchange(will_resume_, true)) return;
  runtime_->at_turn_end([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->resume_first();
  });
}

/// Only a few megabytes in a turn, since each batch is copied.
void OpenBatches::resume_first() {
  constexpr std::size_t kBytesPerTurn = std::size_t{4} << 20;
  will_resume_ = false;
  const std::size_t end = std::min(written_bytes_ + kBytesPerTurn, kWrittenBytesMax);
  while (!waiting_.empty() && written_bytes_ < end) {
    Fn<void()> resume = std::move(waiting_.front());
    waiting_.pop_front();
    resume();
  }
  resume_later();
}

}  // namespace proa::server
