#include "proa/store/format/header.hpp"

#include "proa/base/assert.hpp"
#include "proa/base/checksum.hpp"

namespace proa::store {
namespace {

constexpr std::size_t kBeginning = 8;
constexpr std::size_t kCrcBytes = sizeof(std::uint32_t);

struct Beginning {
  std::uint32_t magic = 0;
  std::uint16_t format = 0;
  std::uint16_t header_bytes = 0;
};

Beginning beginning_of(ByteView bytes) {
  ByteReader reader(bytes);
  Beginning beginning;
  beginning.magic = reader.u32();
  beginning.format = reader.u16();
  beginning.header_bytes = reader.u16();
  return beginning;
}

}  // namespace

ByteWriter begin_header(HeaderKind kind, std::uint16_t header_bytes) {
  ByteWriter writer;
  writer.u32(kind.magic).u16(kind.format).u16(header_bytes);
  return writer;
}

std::vector<std::byte> end_header(ByteWriter writer, std::uint32_t seed) {
  PROA_ASSERT(beginning_of(writer.view()).header_bytes == writer.size() + kCrcBytes);
  return writer.u32(crc32c(writer.view(), seed)).copy();
}

HeaderState check_header(ByteView bytes, HeaderKind kind, std::uint32_t seed) {
  const Beginning beginning = beginning_of(bytes);
  if (beginning.magic != kind.magic) return HeaderState::damaged;
  if (beginning.header_bytes < kBeginning + kCrcBytes) return HeaderState::damaged;
  if (beginning.header_bytes > bytes.size()) return HeaderState::damaged;

  const ByteView checked = bytes.first(beginning.header_bytes - kCrcBytes);
  ByteReader behind(bytes.subspan(checked.size(), kCrcBytes));
  if (behind.u32() != crc32c(checked, seed)) return HeaderState::damaged;
  return beginning.format > kind.format ? HeaderState::newer : HeaderState::ok;
}

std::uint16_t format_of(ByteView bytes) { return beginning_of(bytes).format; }

ByteReader fields_of(ByteView bytes) {
  const std::size_t header_bytes = beginning_of(bytes).header_bytes;
  PROA_ASSERT(header_bytes >= kBeginning + kCrcBytes);
  PROA_ASSERT(header_bytes <= bytes.size());
  return ByteReader(bytes.subspan(kBeginning, header_bytes - kBeginning - kCrcBytes));
}

}  // namespace proa::store
