#pragma once

#include <cstddef>
#include <string>

#include "proa/port/stream_layer.hpp"
#include "proa/transport/streams/send_queue.hpp"
#include "server/redis/reply_writer.hpp"

namespace proa::server {

/// Encoded replies that are not yet written to the client's stream. Large values are not copied.
/// Threads: the loop.
class Outbox {
 public:
  void add(std::string_view encoded);
  /// Copies an array as a whole; a long one is better added element by element.
  void add(const kv::Reply& reply, resp::Protocol protocol);
  void add_value(const SharedBytes& value, resp::Protocol protocol);
  resp::ReplyWriter writer(resp::Protocol protocol) { return {protocol, text_}; }

  bool empty() const { return text_.empty() && queue_.empty(); }
  std::size_t bytes() const { return text_.size() + queue_.bytes(); }
  /// While set, the short replies that are added, such as those to most writes, become
  /// short_bytes(), and all these are no part of counted_bytes().
  void exempt_short_replies(bool exempts) { exempts_ = exempts; }
  std::size_t short_bytes() const { return short_bytes_; }
  /// What counts for RedisServerOptions::unsent_bytes_max.
  std::size_t counted_bytes() const { return bytes() - (exempts_ ? short_bytes_ : 0); }
  /// Writes as much as the stream takes now.
  Result<void> write_to(Stream& stream);

 private:
  void exempt_if_short(std::size_t reply_bytes);
  void move_text_to_queue();
  Result<void> write_some(Stream& stream);

  std::string text_ = {};  ///< comes after everything in queue_
  SendQueue queue_ = {};
  bool exempts_ = false;
  std::size_t short_bytes_ = 0;  ///< at most bytes()
};

}  // namespace proa::server
