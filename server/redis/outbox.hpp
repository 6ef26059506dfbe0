#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "proa/port/stream_layer.hpp"
#include "proa/transport/streams/send_queue.hpp"

namespace proa::server {

/// Encoded replies that are not yet written to the client's stream. Threads: the loop.
class Outbox {
 public:
  /// More bytes are sent from where they are, if they have an owner.
  static constexpr std::size_t kCopiedBytesMax = std::size_t{16} << 10;

  void add(std::string_view encoded);
  void add(const SharedBytes& encoded);
  /// For a value that the store has too, so that it needs no memory.
  void add_stored(const SharedBytes& value);

  bool empty() const { return text_.empty() && queue_.empty(); }
  std::size_t bytes() const { return text_.size() + queue_.bytes(); }
  std::size_t memory() const { return bytes() - stored_bytes_; }
  /// Writes as much as the stream takes now. After an error the outbox drops all replies, also
  /// later ones.
  Result<void> write_to(Stream& stream);
  bool is_broken() const { return is_broken_; }
  /// Whether the client has read from the buffer of the socket since the last call. Linux reports
  /// room only when a large part of that buffer is free, which may be megabytes.
  bool was_read_slowly(Stream& stream);

 private:
  void move_text_to_queue();
  Result<void> write_some(Stream& stream);

  std::string text_ = {};  ///< comes after everything in queue_
  SendQueue queue_ = {};
  std::size_t stored_bytes_ = 0;       ///< at most bytes()
  std::size_t undelivered_bytes_ = 0;  ///< in the socket
  bool reads_slowly_ = false;
  bool is_broken_ = false;
};

}  // namespace proa::server
