#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proa/transport/streams/awaited_stream.hpp"
#include "proa/transport/streams/receive_buffer.hpp"
#include "server/redis/request_parser.hpp"
#include "server/redis/session.hpp"

namespace proa::server {

/// Receives the bytes of a client and gives its requests, one at a time. Threads: the loop.
class RequestReader {
 public:
  static constexpr std::size_t kChunkBytes = std::size_t{16} << 10;

  RequestReader(Session& session, AwaitedStream& stream);

  void receive();  ///< reads the stream once
  /// Receives what waits in the stream, up to a limit. False: more may wait.
  bool receive_waiting();
  /// From now on, receive() drops the bytes.
  void discard_input() { discards_ = true; }
  bool discards() const { return discards_; }
  std::size_t discarded_bytes() const { return discarded_bytes_; }
  bool has_ended() const { return has_ended_; }  ///< no more bytes arrive
  /// The next receive() may take megabytes.
  bool receives_much() const { return receives_much_; }

  /// The same request until pop(). nullptr: it is incomplete. Errors: those of the parser.
  Result<const resp::Request*> peek();
  void pop();
  /// Keeps the arguments of that request alive.
  const std::shared_ptr<const void>& owner() const;
  bool has_request() const { return request_.has_value(); }
  std::size_t request_bytes() const { return request_ ? request_->bytes : 0; }
  Instant arrived_at() const { return arrived_at_; }  ///< of that request
  /// The next request arrives when the connection has no other open one.
  void begin_pipeline() { begins_pipeline_ = true; }
  bool begins_pipeline() const { return begins_pipeline_; }

  // Counted from the first byte of the connection.
  std::uint64_t parsed_end() const { return received_end_ - unread_bytes(); }
  std::uint64_t received_end() const { return received_end_; }
  std::size_t unread_bytes() const { return buffer_.unread_bytes(); }  ///< not parsed
  /// Whether there are such bytes. It also looks into the stream.
  bool has_unread_input();
  /// No request has arrived in part. It parses all unread bytes.
  bool has_only_whole_requests() const;

  // Of a request that is incomplete.
  std::size_t announced_bytes() const { return parser_.announced_bytes(); }
  std::string_view announced_name() const { return text_of(parser_.name(unread_)); }
  void skip_announced(std::string error) { parser_.refuse(unread_, std::move(error)); }

  void shrink();  ///< frees memory that is not needed

 private:
  struct Arrival {
    std::uint64_t end = 0;
    Instant at = {};
  };

  std::size_t read_into(std::span<std::byte> space);
  void note_arrival(Instant now);

  Session& session_;
  AwaitedStream& stream_;
  ReceiveBuffer buffer_{kChunkBytes};
  std::shared_ptr<const void> chunk_ = {};  ///< has unread_
  ByteView unread_ = {};
  resp::RequestParser parser_;
  std::optional<resp::Request> request_ = {};
  std::vector<Arrival> arrivals_ = {};  ///< of the unread bytes
  Instant arrived_at_ = {};
  std::uint64_t received_end_ = 0;
  std::size_t discarded_bytes_ = 0;
  bool begins_pipeline_ = false;
  bool receives_much_ = false;
  bool discards_ = false;
  bool has_ended_ = false;
};

}  // namespace proa::server
