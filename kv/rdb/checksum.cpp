#include "kv/rdb/checksum.hpp"

#include <array>
#include <cstddef>

namespace proa::kv::rdb {
namespace {

using Crc64Tables = std::array<std::array<std::uint64_t, 256>, 8>;

/// Of the polynomial by Jones. Table n continues a byte by n zero bytes.
constexpr Crc64Tables make_tables() {
  constexpr std::uint64_t kReversedPolynomial = 0x95AC9329AC4BC9B5;
  Crc64Tables tables = {};
  for (std::uint64_t byte = 0; byte < 256; ++byte) {
    std::uint64_t crc = byte;
    for (int bit = 0; bit < 8; ++bit)
      crc = (crc >> 1) ^ ((crc & 1) != 0 ? kReversedPolynomial : 0);
    tables[0][byte] = crc;
  }
  for (std::size_t table = 1; table < 8; ++table) {
    for (std::size_t byte = 0; byte < 256; ++byte) {
      const std::uint64_t before = tables[table - 1][byte];
      tables[table][byte] = (before >> 8) ^ tables[0][before & 0xFF];
    }
  }
  return tables;
}

}  // namespace

std::uint64_t checksum_of(ByteView bytes, std::uint64_t crc) {
  static constexpr Crc64Tables kTables = make_tables();
  const auto at = [&](std::size_t i) { return static_cast<std::uint64_t>(bytes[i]); };
  for (; bytes.size() >= 8; bytes = bytes.subspan(8)) {
    std::uint64_t next = 0;
    for (std::size_t i = 0; i < 8; ++i)
      next ^= kTables[7 - i][((crc >> (8 * i)) ^ at(i)) & 0xFF];
    crc = next;
  }
  for (std::size_t i = 0; i < bytes.size(); ++i)
    crc = (crc >> 8) ^ kTables[0][(crc ^ at(i)) & 0xFF];
  return crc;
}

}  // namespace proa::kv::rdb
