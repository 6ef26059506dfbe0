#include "kv/commands/key_slot.hpp"

#include <array>

namespace proa::kv {
namespace {

/// CRC-16/XMODEM of each byte.
constexpr auto kSlotCrcs = [] {
  constexpr unsigned kPolynomial = 0x1021;
  std::array<std::uint16_t, 256> crcs = {};
  for (unsigned byte = 0; byte < crcs.size(); ++byte) {
    unsigned crc = byte << 8U;
    for (int bit = 0; bit < 8; ++bit)
      crc = (crc & 0x8000U) != 0 ? (crc << 1U) ^ kPolynomial : crc << 1U;
    crcs.at(byte) = static_cast<std::uint16_t>(crc);
  }
  return crcs;
}();

std::string_view hashed_part_of(std::string_view key) {
  const std::size_t open = key.find('{');
  const std::size_t close = key.find('}', open);
  if (close == std::string_view::npos || close == open + 1) return key;
  return key.substr(open + 1, close - open - 1);
}

}  // namespace

std::int64_t slot_of_key(std::string_view key) {
  unsigned crc = 0;
  for (const char letter : hashed_part_of(key))
    crc = (crc << 8U) ^ kSlotCrcs.at(((crc >> 8U) ^ static_cast<unsigned char>(letter)) & 0xffU);
  return crc % kKeySlots;
}

}  // namespace proa::kv
