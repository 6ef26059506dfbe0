#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::store {

/// Appends numbers, little endian, and bytes.
class LittleEndianWriter {
 public:
  /// Reserves enough for any header.
  LittleEndianWriter() { out_.reserve(128); }
  explicit LittleEndianWriter(std::size_t reserved_bytes) { out_.reserve(reserved_bytes); }

  template <std::unsigned_integral T>
  void put(T value) {
    put_bytes(little_endian(value));
  }
  void put_bytes(ByteView bytes) { out_.insert(out_.end(), bytes.begin(), bytes.end()); }
  /// Length (4 bytes), then the bytes.
  void put_string(ByteView bytes) {
    put(static_cast<std::uint32_t>(bytes.size()));
    put_bytes(bytes);
  }
  std::size_t size() const { return out_.size(); }
  ByteView view() const { return out_; }
  std::vector<std::byte> take() && { return std::move(out_); }

 private:
  std::vector<std::byte> out_;
};

/// Reads what LittleEndianWriter wrote. A read beyond the end returns zero and makes ok() false, so
/// a decoder checks once, at its end.
class LittleEndianReader {
 public:
  explicit LittleEndianReader(ByteView bytes) : rest_(bytes) {}

  template <std::unsigned_integral T>
  T get() {
    return static_cast<T>(from_little_endian(get_bytes(sizeof(T))));
  }
  ByteView get_bytes(std::size_t count) {
    if (count > rest_.size()) {
      ok_ = false;
      rest_ = {};
      return {};
    }
    const ByteView bytes = rest_.first(count);
    rest_ = rest_.subspan(count);
    return bytes;
  }
  ByteView get_string() { return get_bytes(get<std::uint32_t>()); }
  bool ok() const { return ok_; }
  bool at_end() const { return ok_ && rest_.empty(); }

 private:
  ByteView rest_;
  bool ok_ = true;
};

}  // namespace proa::store
