#pragma once

#include <cstdint>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::store {

/// Every header begins with magic (4 bytes), format (2) and size of the header (2), and ends with a
/// CRC-32C (4) of all bytes before it. No later format may change this: an older version then tells
/// a newer format from damage.
struct HeaderKind {
  std::uint32_t magic = 0;
  std::uint16_t format = 0;  ///< written, and the newest one that is read
};

inline constexpr std::size_t kHeaderBytesMax = 512;  ///< in every format

enum class HeaderState : std::uint8_t {
  ok,
  damaged,  ///< or not a header
  newer,    ///< valid, in an unknown format
};

/// A writer with the first eight bytes. `header_bytes` includes the CRC.
ByteWriter begin_header(HeaderKind kind, std::uint16_t header_bytes);
/// Appends the CRC, started from `seed`.
std::vector<std::byte> end_header(ByteWriter writer, std::uint32_t seed = 0);
/// Whether `bytes` begin with a valid header of this kind.
HeaderState check_header(ByteView bytes, HeaderKind kind, std::uint32_t seed = 0);
/// Requires check_header() == ok.
std::uint16_t format_of(ByteView bytes);
/// The fields between the first eight bytes and the CRC. Requires check_header() == ok.
ByteReader fields_of(ByteView bytes);

}  // namespace proa::store
