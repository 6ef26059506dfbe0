#pragma once

#include <boost/asio/async_result.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "proa/port/stream_layer.hpp"

namespace proa::detail {

/// Gives a Stream the interface that Asio's ssl::stream expects of a socket. At most one read and
/// one write are open at a time. Threads: the loop.
class StreamSocket {
 public:
  using lowest_layer_type = StreamSocket;
  using executor_type = boost::asio::io_context::executor_type;
  using ErrorCode = boost::system::error_code;

  StreamSocket(boost::asio::io_context& io, std::unique_ptr<Stream> stream)
      : io_(io), stream_(std::move(stream)) {}

  executor_type get_executor() const { return io_.get_executor(); }
  StreamSocket& lowest_layer() { return *this; }
  const StreamSocket& lowest_layer() const { return *this; }

  bool is_open() const { return stream_ != nullptr; }
  const Stream& stream() const { return *stream_; }
  /// Why the stream ended, which an error code cannot say.
  const std::optional<Error>& failure() const { return failure_; }
  void close();  ///< open operations end with operation_aborted

  template <class Buffers, class Token>
  auto async_read_some(const Buffers& buffers, Token&& token) {
    return boost::asio::async_initiate<Token, void(ErrorCode, std::size_t)>(
        [this](auto handler, boost::asio::mutable_buffer buffer) {
          read({static_cast<std::byte*>(buffer.data()), buffer.size()}, std::move(handler));
        },
        token, boost::asio::mutable_buffer{*boost::asio::buffer_sequence_begin(buffers)});
  }

  template <class Buffers, class Token>
  auto async_write_some(const Buffers& buffers, Token&& token) {
    return boost::asio::async_initiate<Token, void(ErrorCode, std::size_t)>(
        [this](auto handler, boost::asio::const_buffer buffer) {
          write({static_cast<const std::byte*>(buffer.data()), buffer.size()}, std::move(handler));
        },
        token, boost::asio::const_buffer{*boost::asio::buffer_sequence_begin(buffers)});
  }

 private:
  using Handler = Fn<void(ErrorCode, std::size_t)>;

  void read(std::span<std::byte> buffer, Handler handler);
  Result<std::size_t> read_some(std::span<std::byte> buffer);
  void on_readable();
  void write(ByteView bytes, Handler handler);
  void on_writable();
  ErrorCode failed(Error why);
  void post(Handler handler, ErrorCode error, std::size_t bytes);

  boost::asio::io_context& io_;
  std::unique_ptr<Stream> stream_;  ///< nullptr: closed
  std::optional<Error> failure_ = {};
  std::span<std::byte> to_read_ = {};
  Handler reading_ = {};
  bool has_more_ = false;  ///< the last read filled its buffer, so the next need not wait
  ByteView to_write_ = {};
  Handler writing_ = {};
};

}  // namespace proa::detail
