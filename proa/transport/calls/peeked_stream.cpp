#include "proa/transport/peeked_stream.hpp"

#include <utility>

namespace proa {

Result<std::size_t> PeekedStream::read_some(std::span<std::byte> buffer) {
  if (!first_ || buffer.empty()) return stream_->read_some(buffer);
  buffer[0] = *std::exchange(first_, std::nullopt);
  if (buffer.size() == 1) return std::size_t{1};
  const auto more = stream_->read_some(buffer.subspan(1));
  return 1 + more.value_or(0U);  // the next call returns the same error
}

Result<std::size_t> PeekedStream::write_some(std::span<const ByteView> pieces) {
  return stream_->write_some(pieces);
}

void PeekedStream::when_readable(Fn<void()> callback) {
  if (!first_) return stream_->when_readable(std::move(callback));
  runtime_->loop().post([alive = std::weak_ptr(alive_), callback = std::move(callback)]() mutable {
    if (alive.lock() != nullptr) callback();
  });
}

void PeekedStream::when_writable(Fn<void()> callback) {
  stream_->when_writable(std::move(callback));
}

std::size_t PeekedStream::unacknowledged_bytes() const { return stream_->unacknowledged_bytes(); }

std::string PeekedStream::remote() const { return stream_->remote(); }

}  // namespace proa
