#include "kv/keys/snapshot_blocks.hpp"

#include <algorithm>
#include <array>

#include "kv/limits.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_reader.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kBlockHeadBytes = 8;
constexpr std::size_t kBlockBytes = std::size_t{256} << 10;
/// An almost full block and the largest record of version 2.
constexpr std::size_t kBlockBytesMax = kBlockBytes + kKeyBytesMax + kValueBytesMax + 64;

}  // namespace

Error damaged_snapshot(const std::string& problem) {
  return {.code = Errc::corrupt, .detail = problem + "; the snapshot is damaged: use an older one"};
}

Result<void> read_snapshot_bytes(ByteSource& source, std::span<std::byte> buffer) {
  while (!buffer.empty()) {
    PROA_TRY(const std::size_t got, source.read(buffer));
    if (got == 0) {
      return fail(Errc::corrupt, "the snapshot of the key-value store ends " +
                                     std::to_string(buffer.size()) +
                                     " bytes too early; it is incomplete: use an older one");
    }
    buffer = buffer.subspan(got);
  }
  return {};
}

void SnapshotBlockWriter::add(std::string_view piece) {
  if (!written_) return;
  add_number(piece.size());
  while (splits_records_ && bytes_.size() + piece.size() >= kBlockBytes) {
    const std::size_t room = kBlockBytes - bytes_.size();
    bytes_.raw(view_of(piece.substr(0, room)));
    piece.remove_prefix(room);
    write_block();
  }
  bytes_.raw(view_of(piece));
}

void SnapshotBlockWriter::add_number(std::uint64_t number) {
  bytes_.varint(number);
  if (splits_records_ && bytes_.size() >= kBlockBytes) write_block();
}

bool SnapshotBlockWriter::end_record() {
  if (bytes_.size() >= kBlockBytes) write_block();
  return written_.has_value();
}

Result<void> SnapshotBlockWriter::finish() {
  if (bytes_.size() > 0) write_block();
  write_block();
  return written_;
}

void SnapshotBlockWriter::write_block() {
  chain_ = crc32c(bytes_.view(), chain_);
  ByteWriter head;
  head.u32(static_cast<std::uint32_t>(bytes_.size())).u32(chain_);
  if (written_) written_ = sink_.write(head.view());
  if (written_ && bytes_.size() > 0) written_ = sink_.write(bytes_.view());
  bytes_.clear();
}

Result<void> SnapshotBlockReader::read_block() {
  std::array<std::byte, kBlockHeadBytes> head = {};
  PROA_TRY(read_snapshot_bytes(source_, head));
  ByteReader from{head};
  const std::uint32_t bytes = from.u32();
  const std::uint32_t checksum = from.u32();
  if (bytes > kBlockBytesMax) {
    return fail(damaged_snapshot("a block of the snapshot has a size of " + std::to_string(bytes) +
                                 " bytes, above the limit of " + std::to_string(kBlockBytesMax)));
  }
  block_.resize(bytes);
  PROA_TRY(read_snapshot_bytes(source_, block_));
  chain_ = crc32c(block_, chain_);
  if (chain_ != checksum) {
    return fail(damaged_snapshot(
        "a block of the snapshot of the key-value store does not match its checksum"));
  }
  rest_ = text_of(block_);
  has_ended_ = bytes == 0;
  return {};
}

Result<bool> SnapshotBlockReader::at_end() {
  if (rest_.empty() && !has_ended_) PROA_TRY(read_block());
  return has_ended_;
}

Result<void> SnapshotBlockReader::expect_more() {
  PROA_TRY(const bool has_ended, at_end());
  if (has_ended) return fail(damaged_snapshot("the last record of the snapshot ends early"));
  return {};
}

Result<std::uint64_t> SnapshotBlockReader::next_number() {
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    if (rest_.empty()) PROA_TRY(expect_more());
    const auto byte = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    if (shift == 63 && byte > 1) break;
    number |= std::uint64_t{byte & 0x7FU} << shift;
    if (byte < 0x80) return number;
  }
  return fail(damaged_snapshot("a number of the snapshot has more than 64 bits"));
}

Result<std::string_view> SnapshotBlockReader::next() {
  PROA_TRY(const std::uint64_t bytes, next_number());
  if (bytes > kStringBytesMax) return fail(damaged_snapshot("a value of the snapshot is too long"));
  return raw(static_cast<std::size_t>(bytes));
}

Result<std::string_view> SnapshotBlockReader::raw(std::size_t bytes) {
  if (bytes > rest_.size()) {
    PROA_TRY(joined_, take(bytes));
    return std::string_view{joined_};
  }
  const std::string_view piece = rest_.substr(0, bytes);
  rest_.remove_prefix(bytes);
  return piece;
}

Result<std::string> SnapshotBlockReader::take(std::size_t bytes) {
  std::string all;
  all.reserve(bytes);
  while (all.size() < bytes) {
    PROA_TRY(expect_more());
    const std::string_view part = rest_.substr(0, bytes - all.size());
    all += part;
    rest_.remove_prefix(part.size());
  }
  return all;
}

Result<void> SnapshotBlockReader::expect_room(std::uint64_t bytes) {
  if (bytes <= room_) return {};
  has_lacked_room_ = true;
  return fail(Errc::invalid_config, "a value of the snapshot does not fit into the memory");
}

}  // namespace proa::kv
