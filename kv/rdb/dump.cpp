#include "kv/rdb/dump.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "kv/integer.hpp"
#include "kv/limits.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::kv {
namespace {

constexpr std::uint8_t kRdbString = 0;
constexpr std::uint16_t kVersion = 10;  ///< of the format; strings are the same in all versions
constexpr std::size_t kVersionBytes = 2;
constexpr std::size_t kChecksumBytes = 8;

// The first byte of a string has its length in 6 bits, or one of these.
constexpr std::uint8_t kLength14 = 0x40;  ///< 6 bits and the next byte, the highest first
constexpr std::uint8_t kLength32 = 0x80;  ///< the next 4 bytes, the highest first
constexpr std::uint8_t kInteger8 = 0xC0;
constexpr std::uint8_t kInteger16 = 0xC1;
constexpr std::uint8_t kInteger32 = 0xC2;
constexpr std::uint8_t kCompressed = 0xC3;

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

std::uint64_t dump_checksum(ByteView bytes) {
  static constexpr Crc64Tables kTables = make_tables();
  const auto at = [&](std::size_t i) { return static_cast<std::uint64_t>(bytes[i]); };
  std::uint64_t crc = 0;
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

/// False: the text is no integer of up to 4 bytes.
bool put_integer(ByteWriter& into, std::string_view text) {
  const auto value = parse_integer(text);
  if (!value || *value < INT32_MIN || *value > INT32_MAX) return false;
  const bool is_8 = *value >= INT8_MIN && *value <= INT8_MAX;
  const bool is_16 = *value >= INT16_MIN && *value <= INT16_MAX;
  into.u8(is_8 ? kInteger8 : is_16 ? kInteger16 : kInteger32);
  into.raw(ByteView{little_endian(static_cast<std::uint32_t>(*value))}.first(is_8    ? 1
                                                                             : is_16 ? 2
                                                                                     : 4));
  return true;
}

void put_length(ByteWriter& into, std::size_t length) {
  if (length < kLength14) {
    into.u8(static_cast<std::uint8_t>(length));
  } else if (length < std::size_t{1} << 14) {
    into.u8(static_cast<std::uint8_t>(kLength14 | (length >> 8)));
    into.u8(static_cast<std::uint8_t>(length));
  } else {
    into.u8(kLength32).raw(big_endian(static_cast<std::uint32_t>(length)));
  }
}

Failure damaged() { return fail(Errc::corrupt, "damaged"); }

/// Copies `length` bytes from `distance` before `to`. They may include those that it writes.
void repeat(char* to, std::size_t distance, std::size_t length) {
  constexpr std::size_t kShortCopy = 16;  // a loop is faster than a call
  const char* const from = to - distance;
  if (length <= kShortCopy) {
    for (std::size_t i = 0; i < length; ++i)
      to[i] = from[i];
    return;
  }
  for (const char* const end = to + length; to < end;)
    to = std::copy_n(from, std::min(end - to, to - from), to);
}

/// Of the format LZF, which copies bytes of the input or earlier ones of the output. Returns the
/// length of the output. With nullptr it only checks; else `output` has room for that length.
Result<std::size_t> expand(std::string_view input, char* output) {
  constexpr std::size_t kLiteralsMax = 32;
  constexpr std::size_t kLongCopy = 7;
  std::size_t bytes = 0;
  std::size_t at = 0;
  const auto next = [&]() -> std::size_t { return static_cast<std::uint8_t>(input[at++]); };
  while (at < input.size()) {
    const std::size_t control = next();
    if (control < kLiteralsMax) {
      const std::size_t literals = control + 1;
      if (input.size() - at < literals) return damaged();
      if (output != nullptr) input.copy(output + bytes, literals, at);
      at += literals;
      bytes += literals;
      continue;
    }
    const bool is_long = (control >> 5) == kLongCopy;
    if (input.size() - at < (is_long ? 2U : 1U)) return damaged();
    const std::size_t length = 2 + (control >> 5) + (is_long ? next() : 0);
    const std::size_t distance = ((control & 0x1FU) << 8) + next() + 1;
    if (distance > bytes) return damaged();
    if (output != nullptr) repeat(output + bytes, distance, length);
    bytes += length;
  }
  return bytes;
}

/// Checks first: the output may be 88 times as long, and no limit counts that of a refused dump.
Result<std::string> decompress(ByteView input, std::size_t bytes) {
  PROA_TRY(const std::size_t found, expand(text_of(input), nullptr));
  if (found != bytes) return damaged();
  std::string output(bytes, '\0');
  PROA_TRY(expand(text_of(input), output.data()));
  return output;
}

class StringReader {
 public:
  explicit StringReader(ByteView bytes) : from_(bytes) {}

  Result<SharedBytes> string() {
    const std::uint8_t first = from_.u8();
    if (first >= kInteger8) return encoded(first);
    PROA_TRY(const std::size_t bytes, length(first));
    return SharedBytes::copy_of(from_.raw(bytes));
  }
  bool is_cut_off() const { return from_.failed(); }

 private:
  Result<SharedBytes> encoded(std::uint8_t kind) {
    if (kind == kInteger8) return integer<std::int8_t>();
    if (kind == kInteger16) return integer<std::int16_t>();
    if (kind == kInteger32) return integer<std::int32_t>();
    if (kind != kCompressed) return damaged();
    PROA_TRY(const std::size_t compressed, length());
    PROA_TRY(const std::size_t bytes, length());
    const ByteView input = from_.raw(compressed);
    PROA_TRY(std::string text, decompress(input, bytes));
    return SharedBytes::take(std::move(text));
  }

  template <class Integer>
  SharedBytes integer() {
    const auto value = static_cast<Integer>(from_.fixed<std::make_unsigned_t<Integer>>());
    return SharedBytes::copy_of(std::to_string(value));
  }

  Result<std::size_t> length() { return length(from_.u8()); }

  Result<std::size_t> length(std::uint8_t first) {
    std::size_t bytes = first & (kLength14 - 1U);
    if (first > kLength32) return damaged();
    const int more = first == kLength32 ? 4 : first >= kLength14 ? 1 : 0;
    for (int i = 0; i < more; ++i)
      bytes = (bytes << 8) | from_.u8();
    if (bytes > kValueBytesMax) return damaged();
    return bytes;
  }

  ByteReader from_;
};

}  // namespace

SharedBytes dump_of(ByteView value) {
  ByteWriter bytes;
  bytes.reserve(value.size() + kDumpFramingBytesMax);
  bytes.u8(kRdbString);
  if (!put_integer(bytes, text_of(value))) {
    put_length(bytes, value.size());
    bytes.raw(value);
  }
  bytes.u16(kVersion);
  bytes.u64(dump_checksum(bytes.view()));
  return bytes.take();
}

std::variant<SharedBytes, Refusal> restored(ByteView dump) {
  Refusal wrong{"ERR DUMP payload version or checksum are wrong"};
  if (dump.size() < kVersionBytes + kChecksumBytes) return wrong;
  const std::size_t checked = dump.size() - kChecksumBytes;
  if (ByteReader{dump.subspan(checked)}.u64() != dump_checksum(dump.first(checked))) {
    return wrong;
  }
  const ByteView value = dump.first(checked - kVersionBytes);
  if (value.empty() || static_cast<std::uint8_t>(value.front()) != kRdbString) {
    return Refusal{"ERR Bad data format"};
  }
  StringReader from{value.subspan(1)};
  auto text = from.string();
  if (!text || from.is_cut_off()) return Refusal{"ERR Bad data format"};
  return std::move(text).value();
}

}  // namespace proa::kv
