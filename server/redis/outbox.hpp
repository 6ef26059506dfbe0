#pragma once

#include <cstddef>
#include <string>

#include "proa/port/stream_layer.hpp"
#include "proa/transport/detail/send_queue.hpp"
#include "server/redis/reply_writer.hpp"

namespace proa::server {

/// Encoded replies that are not yet written to the client's stream. Large values are not copied.
/// Threads: the loop.
class Outbox {
 public:
  void add(std::string_view encoded) { text_ += encoded; }
  /// Copies an array as a whole; a long one is better added element by element.
  void add(const kv::Reply& reply, resp::Protocol protocol);
  void add_value(const SharedBytes& value, resp::Protocol protocol);
  resp::ReplyWriter writer(resp::Protocol protocol) { return {protocol, text_}; }

  bool empty() const { return text_.empty() && queue_.empty(); }
  std::size_t bytes() const { return text_.size() + queue_.bytes(); }
  /// Writes as much as the stream takes now.
  Result<void> write_to(Stream& stream);

 private:
  void move_text_to_queue();

  std::string text_ = {};  ///< comes after everything in queue_
  SendQueue queue_ = {};
};

}  // namespace proa::server
