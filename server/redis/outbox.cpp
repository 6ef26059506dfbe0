#include "server/redis/outbox.hpp"

#include <array>
#include <utility>

namespace proa::server {

namespace {
/// Larger values are sent from where they are.
constexpr std::size_t kCopiedBytesMax = std::size_t{16} << 10;
/// Memory for replies that a connection keeps while it has none to send.
constexpr std::size_t kKeptBytesMax = std::size_t{1} << 10;
}  // namespace

void Outbox::add(const kv::Reply& reply, resp::Protocol protocol) {
  if (const auto* const value = std::get_if<SharedBytes>(&reply))
    return add_value(*value, protocol);
  resp::ReplyWriter{protocol, text_}.reply(reply);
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
