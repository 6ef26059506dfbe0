#pragma once

#include <array>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/detail/byte_order.hpp"
#include "proa/base/ids.hpp"

namespace proa {

/// Appends fields for a BasicByteReader. Numbers of a fixed size have the byte order `kOrder`. The
/// first 112 bytes need no allocation. Threads: one at a time.
template <std::endian kOrder>
class BasicByteWriter {
 public:
  BasicByteWriter& u8(std::uint8_t value) { return fixed(value); }
  BasicByteWriter& u16(std::uint16_t value) { return fixed(value); }
  BasicByteWriter& u32(std::uint32_t value) { return fixed(value); }
  BasicByteWriter& u64(std::uint64_t value) { return fixed(value); }
  BasicByteWriter& flag(bool value) { return u8(value ? 1 : 0); }
  /// LEB128: seven bits in each byte, the lowest first.
  BasicByteWriter& varint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7)
      u8(static_cast<std::uint8_t>(value | 0x80));
    return u8(static_cast<std::uint8_t>(value));
  }

  /// Only the bytes. They must not be a part of view().
  BasicByteWriter& raw(ByteView value) {
    if (value.size() > capacity_ - size_) grow(value.size());
    if (!value.empty()) std::memcpy(data() + size_, value.data(), value.size());
    size_ += value.size();
    return *this;
  }
  /// The length as u32, and the bytes.
  BasicByteWriter& bytes(ByteView value) {
    PROA_ASSERT(value.size() <= UINT32_MAX);
    return u32(static_cast<std::uint32_t>(value.size())).raw(value);
  }
  /// The length as varint, and the bytes.
  BasicByteWriter& varbytes(ByteView value) { return varint(value.size()).raw(value); }
  BasicByteWriter& text(std::string_view value) { return bytes(view_of(value)); }
  /// u8 suffrage, text id, text address.
  BasicByteWriter& server(const Server& value);

  std::size_t size() const { return size_; }
  ByteView view() const { return {large_ ? large_.get() : small_.data(), size_}; }
  void clear() { size_ = 0; }  ///< keeps the memory
  void reserve(std::size_t total_bytes);
  std::vector<std::byte> copy() const { return {view().begin(), view().end()}; }
  SharedBytes take();  ///< leaves the writer empty

 private:
  /// SharedBytes::copy_of needs one allocation for so many.
  static constexpr std::size_t kSmallBytes = 112;

  template <std::unsigned_integral T>
  BasicByteWriter& fixed(T value) {
    return raw(kOrder == std::endian::big ? big_endian(value) : little_endian(value));
  }
  std::byte* data() { return large_ ? large_.get() : small_.data(); }
  void grow(std::size_t more_bytes);

  std::array<std::byte, kSmallBytes> small_ = {};
  std::unique_ptr<std::byte[]> large_ = {};  ///< replaces `small_`
  std::size_t capacity_ = kSmallBytes;
  std::size_t size_ = 0;
};

/// For stored data. Calls between servers use CallWriter.
using ByteWriter = BasicByteWriter<std::endian::little>;

}  // namespace proa
