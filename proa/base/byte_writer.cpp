#include "proa/base/detail/byte_writer.hpp"

#include <algorithm>
#include <utility>

namespace proa {

template <std::endian kOrder>
BasicByteWriter<kOrder>& BasicByteWriter<kOrder>::server(const Server& value) {
  u8(static_cast<std::uint8_t>(value.suffrage));
  return text(value.id.value).text(value.address.value);
}

template <std::endian kOrder>
void BasicByteWriter<kOrder>::reserve(std::size_t total_bytes) {
  if (total_bytes <= capacity_) return;
  auto larger = std::make_unique_for_overwrite<std::byte[]>(total_bytes);
  std::memcpy(larger.get(), data(), size_);
  large_ = std::move(larger);
  capacity_ = total_bytes;
}

/// Leaves room for the short fields after a long one, so that they do not double the memory.
template <std::endian kOrder>
void BasicByteWriter<kOrder>::grow(std::size_t more_bytes) {
  reserve(std::max(size_ + more_bytes + kSmallBytes, 2 * size_));
}

template <std::endian kOrder>
SharedBytes BasicByteWriter<kOrder>::take() {
  const ByteView written = view();
  size_ = 0;
  capacity_ = kSmallBytes;
  if (large_ == nullptr) return SharedBytes::copy_of(written);
  return {std::move(large_), written};
}

template class BasicByteWriter<std::endian::little>;
template class BasicByteWriter<std::endian::big>;

}  // namespace proa
