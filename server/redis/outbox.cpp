#include "server/redis/outbox.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace proa::server {

namespace {
/// Larger values are sent from where they are.
constexpr std::size_t kCopiedBytesMax = std::size_t{16} << 10;
/// Memory for replies that a connection keeps while it has none to send.
constexpr std::size_t kKeptBytesMax = std::size_t{1} << 10;
/// Such a reply needs less memory than a request of the RESP protocol that has a key.
constexpr std::size_t kShortReplyBytesMax = 16;
/// Exempt replies are kept in pieces: one string would be copied whenever it grows.
constexpr std::size_t kPieceBytes = std::size_t{1} << 20;
}  // namespace

void Outbox::add(std::string_view encoded) {
  text_ += encoded;
  exempt_if_short(encoded.size());
}

void Outbox::add(const kv::Reply& reply, resp::Protocol protocol) {
  const std::size_t before = bytes();
  const auto* const value = std::get_if<SharedBytes>(&reply);
  value != nullptr ? add_value(*value, protocol) : writer(protocol).reply(reply);
  exempt_if_short(bytes() - before);
}

void Outbox::exempt_if_short(std::size_t reply_bytes) {
  if (!exempts_ || reply_bytes > kShortReplyBytesMax) return;
  short_bytes_ += reply_bytes;
  if (text_.size() >= kPieceBytes) move_text_to_queue();
}

void Outbox::add_value(const SharedBytes& value, resp::Protocol protocol) {
  if (value.size() <= kCopiedBytesMax) {
    return resp::ReplyWriter{protocol, text_}.bulk(text_of(value));
  }
  text_ += "$" + std::to_string(value.size()) + "\r\n";
  move_text_to_queue();
  queue_.push(value);
  text_ += "\r\n";
}

void Outbox::move_text_to_queue() {
  if (text_.empty()) return;
  queue_.push(SharedBytes::take(std::exchange(text_, {})));
}

Result<void> Outbox::write_to(Stream& stream) {
  const std::size_t before = bytes();
  Result<void> written = write_some(stream);
  // As if the short replies left first, so that no long one becomes exempt.
  short_bytes_ -= std::min(short_bytes_, before - bytes());
  return written;
}

Result<void> Outbox::write_some(Stream& stream) {
  if (queue_.empty() && !text_.empty()) {
    const std::array<ByteView, 1> piece{view_of(text_)};
    PROA_TRY(const std::size_t written, stream.write_some(piece));
    text_.erase(0, written);
    if (text_.empty() && text_.capacity() > kKeptBytesMax) text_.shrink_to_fit();
    if (text_.empty()) return {};
  }
  move_text_to_queue();
  return queue_.write_to(stream);
}

}  // namespace proa::server
