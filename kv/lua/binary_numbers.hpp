#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

// Numbers of any width in either byte order, for cmsgpack and struct.

namespace proa::kv::lua {

/// Bytes beyond the eighth are zero.
inline void append_bits(std::pmr::string& out, std::uint64_t bits, std::size_t size,
                        std::endian order) {
  for (std::size_t i = 0; i < size; ++i) {
    const std::size_t place = order == std::endian::little ? i : size - 1 - i;
    out += static_cast<char>(place < 8 ? bits >> (8 * place) : 0);
  }
}

/// Only the lowest eight bytes count.
inline std::uint64_t bits_of(std::string_view bytes, std::endian order) {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const char byte = bytes[order == std::endian::big ? i : bytes.size() - 1 - i];
    bits = bits << 8 | static_cast<unsigned char>(byte);
  }
  return bits;
}

inline std::int64_t signed_of(std::string_view bytes, std::endian order) {
  const std::size_t unused = bytes.empty() || bytes.size() >= 8 ? 0 : 64 - 8 * bytes.size();
  return static_cast<std::int64_t>(bits_of(bytes, order) << unused) >> unused;
}

/// `size` is 4 or 8, here and in floating_of.
inline void append_floating(std::pmr::string& out, double number, std::size_t size,
                            std::endian order) {
  const std::uint64_t bits = size == 4 ? std::bit_cast<std::uint32_t>(static_cast<float>(number))
                                       : std::bit_cast<std::uint64_t>(number);
  append_bits(out, bits, size, order);
}

inline double floating_of(std::string_view bytes, std::endian order) {
  const std::uint64_t bits = bits_of(bytes, order);
  if (bytes.size() == 4) return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  return std::bit_cast<double>(bits);
}

}  // namespace proa::kv::lua
