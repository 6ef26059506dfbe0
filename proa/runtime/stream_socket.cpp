#include "proa/runtime/detail/stream_socket.hpp"

#include <array>

#include "proa/base/assert.hpp"

namespace proa::detail {

void StreamSocket::close() {
  stream_.reset();
  for (Handler* const open : {&reading_, &writing_})
    if (*open) post(std::exchange(*open, {}), boost::asio::error::operation_aborted, 0);
}

// ssl::stream reads zero bytes in order to be called back later.
void StreamSocket::read(std::span<std::byte> buffer, Handler handler) {
  if (buffer.empty()) return post(std::move(handler), {}, 0);
  if (!is_open()) return post(std::move(handler), boost::asio::error::operation_aborted, 0);
  PROA_ASSERT(!reading_);
  if (has_more_) {
    auto arrived = read_some(buffer);
    if (!arrived) return post(std::move(handler), failed(std::move(arrived).error()), 0);
    if (*arrived > 0) return post(std::move(handler), {}, *arrived);
  }
  to_read_ = buffer;
  reading_ = std::move(handler);
  stream_->when_readable([this] { on_readable(); });
}

Result<std::size_t> StreamSocket::read_some(std::span<std::byte> buffer) {
  auto arrived = stream_->read_some(buffer);
  has_more_ = arrived && *arrived == buffer.size();
  return arrived;
}

void StreamSocket::on_readable() {
  auto arrived = read_some(to_read_);
  if (arrived && *arrived == 0) return stream_->when_readable([this] { on_readable(); });
  Handler handler = std::exchange(reading_, {});
  if (arrived) return handler({}, *arrived);
  handler(failed(std::move(arrived).error()), 0);
}

void StreamSocket::write(ByteView bytes, Handler handler) {
  if (!is_open()) return post(std::move(handler), boost::asio::error::operation_aborted, 0);
  PROA_ASSERT(!writing_);
  const std::array<ByteView, 1> piece{bytes};
  auto written = stream_->write_some(piece);
  if (!written) return post(std::move(handler), failed(std::move(written).error()), 0);
  if (*written > 0 || bytes.empty()) return post(std::move(handler), {}, *written);
  to_write_ = bytes;
  writing_ = std::move(handler);
  stream_->when_writable([this] { on_writable(); });
}

void StreamSocket::on_writable() {
  const std::array<ByteView, 1> piece{to_write_};
  auto written = stream_->write_some(piece);
  if (written && *written == 0) return stream_->when_writable([this] { on_writable(); });
  Handler handler = std::exchange(writing_, {});
  if (written) return handler({}, *written);
  handler(failed(std::move(written).error()), 0);
}

StreamSocket::ErrorCode StreamSocket::failed(Error why) {
  if (!failure_) failure_ = std::move(why);
  return boost::asio::error::connection_reset;
}

void StreamSocket::post(Handler handler, ErrorCode error, std::size_t bytes) {
  boost::asio::post(
      io_, [handler = std::move(handler), error, bytes]() mutable { handler(error, bytes); });
}

}  // namespace proa::detail
