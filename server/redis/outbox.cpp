#include "server/redis/outbox.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "server/redis/held_commands.hpp"

namespace proa::server {

namespace {
/// Replies are kept in pieces: one string would be copied whenever it grows.
constexpr std::size_t kPieceBytes = std::size_t{1} << 20;
/// After a shorter write, asking the socket for its bytes would cost too much.
constexpr std::size_t kMeasuredBytesMin = std::size_t{32} << 10;
}  // namespace

void Outbox::add(std::string_view encoded) {
  text_ += encoded;
  if (text_.size() >= kPieceBytes) move_text_to_queue();
}

void Outbox::add(const SharedBytes& encoded) {
  if (encoded.size() < kCopiedBytesMax) return add(text_of(encoded));
  move_text_to_queue();
  queue_.push(encoded);
}

void Outbox::add_stored(const SharedBytes& value) {
  add(value);
  if (value.size() >= kCopiedBytesMax) stored_bytes_ += value.size();
}

void Outbox::move_text_to_queue() {
  if (text_.empty()) return;
  queue_.push(SharedBytes::take(std::exchange(text_, {})));
}

Result<void> Outbox::write_to(Stream& stream) {
  const std::size_t before = bytes();
  Result<void> written = is_broken_ ? Result<void>{} : write_some(stream);
  if (!written || is_broken_) {
    *this = {};
    is_broken_ = true;
    return written;
  }
  stored_bytes_ = std::min(stored_bytes_, bytes());
  if (bytes() == before) return {};
  if (before >= kMeasuredBytesMin || !empty()) {
    undelivered_bytes_ = stream.unacknowledged_bytes();
  } else if (undelivered_bytes_ > 0) {
    undelivered_bytes_ += before;  // at most
  }
  return {};
}

Result<void> Outbox::write_some(Stream& stream) {
  if (queue_.empty() && !text_.empty()) {
    const std::array<ByteView, 1> piece{view_of(text_)};
    PROA_TRY(const std::size_t written, stream.write_some(piece));
    if (written == text_.size()) {
      clear_for_reuse(text_);
      return {};
    }
    text_.erase(0, written);
  }
  move_text_to_queue();
  return queue_.write_to(stream);
}

bool Outbox::was_read_slowly(Stream& stream) {
  if (undelivered_bytes_ == 0) return false;
  const std::size_t before = std::exchange(undelivered_bytes_, stream.unacknowledged_bytes());
  // A socket that is empty at the first look may have been so for long.
  const bool has_read = undelivered_bytes_ < before && (undelivered_bytes_ > 0 || reads_slowly_);
  reads_slowly_ = undelivered_bytes_ > 0;
  return has_read;
}

}  // namespace proa::server
