#pragma once

#include <array>
#include <bit>
#include <boost/endian/conversion.hpp>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "proa/base/bytes.hpp"

namespace proa {

/// The bytes of a number, the highest first. `.last(n)` of a ByteView of them are the n lowest.
template <std::unsigned_integral T>
std::array<std::byte, sizeof(T)> big_endian(T value) {
  return std::bit_cast<std::array<std::byte, sizeof(T)>>(boost::endian::native_to_big(value));
}

/// The bytes of a number, the lowest first.
template <std::unsigned_integral T>
std::array<std::byte, sizeof(T)> little_endian(T value) {
  return std::bit_cast<std::array<std::byte, sizeof(T)>>(boost::endian::native_to_little(value));
}

/// The number in the sizeof(T) bytes at `from`, the highest first.
template <std::unsigned_integral T>
T from_big_endian(const std::byte* from) {
  T value = 0;
  std::memcpy(&value, from, sizeof(T));
  return boost::endian::big_to_native(value);
}

/// The number in the sizeof(T) bytes at `from`, the lowest first.
template <std::unsigned_integral T>
T from_little_endian(const std::byte* from) {
  T value = 0;
  std::memcpy(&value, from, sizeof(T));
  return boost::endian::little_to_native(value);
}

/// The number in up to eight bytes, the highest first.
inline std::uint64_t from_big_endian(ByteView bytes) {
  std::uint64_t value = 0;
  for (const std::byte byte : bytes)
    value = value << 8 | std::to_integer<std::uint64_t>(byte);
  return value;
}

/// The number in up to eight bytes, the lowest first.
inline std::uint64_t from_little_endian(ByteView bytes) {
  std::uint64_t value = 0;
  for (std::size_t i = bytes.size(); i-- > 0;)
    value = value << 8 | std::to_integer<std::uint64_t>(bytes[i]);
  return value;
}

}  // namespace proa
