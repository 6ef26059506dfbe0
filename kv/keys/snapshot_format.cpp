#include "kv/keys/snapshot_format.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "kv/limits.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::kv {
namespace {

constexpr std::string_view kMagic = "proa kv\n";
constexpr std::uint32_t kVersion1 = 1;
constexpr std::uint32_t kVersion2 = 2;
constexpr std::size_t kHeaderBytes = 20;
constexpr std::size_t kHeaderBytesOfVersion2 = 16;  ///< after the others
constexpr std::size_t kBlockHeadBytes = 8;
constexpr std::size_t kBlockBytes = std::size_t{256} << 10;
/// An almost full block and the largest record.
constexpr std::size_t kBlockBytesMax = kBlockBytes + kKeyBytesMax + kValueBytesMax + 64;
constexpr std::uint8_t kString = 0;
constexpr std::uint8_t kDeletedKey = 255;
constexpr UnixTime kFirstDeadline{1};  ///< 0 means that there is none

Result<void> write_block(ByteWriter& records, std::uint32_t& chain, SnapshotSink& sink) {
  chain = crc32c(records.view(), chain);
  ByteWriter head;
  head.u32(static_cast<std::uint32_t>(records.size()));
  head.u32(chain);
  PROA_TRY(sink.write(head.view()));
  if (records.size() > 0) PROA_TRY(sink.write(records.view()));
  records.clear();
  return {};
}

Result<void> read_exactly(ByteSource& source, std::span<std::byte> buffer) {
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

struct Header {
  std::uint64_t keys = 0;
  std::optional<UnixTime> log_time = {};
  LogIndex forgotten = {};
  std::uint32_t checksum = 0;
};

Result<Header> read_header(ByteSource& source) {
  std::array<std::byte, kHeaderBytes> bytes = {};
  PROA_TRY(read_exactly(source, bytes));
  if (text_of(ByteView{bytes}.first(kMagic.size())) != kMagic) {
    return fail(Errc::corrupt,
                "not a snapshot of the key-value store: it does not start with `proa kv`");
  }
  ByteReader from{ByteView{bytes}.subspan(kMagic.size())};
  const std::uint32_t version = from.u32();
  if (version != kVersion1 && version != kVersion2) {
    return fail(Errc::unsupported_protocol,
                "the snapshot of the key-value store has version " + std::to_string(version) +
                    ", this server reads up to " + std::to_string(kVersion2) +
                    "; install the version that wrote it");
  }
  const std::uint64_t keys = from.u64();
  Header header{.keys = keys, .checksum = crc32c(bytes)};
  if (version == kVersion1) return header;
  std::array<std::byte, kHeaderBytesOfVersion2> more = {};
  PROA_TRY(read_exactly(source, more));
  ByteReader from_more{more};
  const std::uint64_t milliseconds = from_more.u64();
  header.forgotten.value = from_more.u64();
  if (milliseconds > static_cast<std::uint64_t>(kClockMax.milliseconds)) {
    return fail(Errc::corrupt, "the snapshot has the impossible time " +
                                   std::to_string(milliseconds) +
                                   "; it is damaged: use an older one");
  }
  header.log_time = UnixTime{static_cast<std::int64_t>(milliseconds)};
  header.checksum = crc32c(more, header.checksum);
  return header;
}

Result<void> read_record(ByteReader& from, LogIndex changed_at, StoredState& into) {
  const std::uint8_t type = from.u8();
  const bool is_deleted = type == kDeletedKey && into.log_time;
  if (type != kString && !is_deleted) {
    return fail(Errc::unsupported_protocol,
                "the snapshot holds a value of type " + std::to_string(type) +
                    ", this server knows strings; install the version that wrote it");
  }
  const std::uint64_t modified = std::max(from.varint(), changed_at.value);
  if (is_deleted) {
    const std::uint32_t hash = from.u32();
    PROA_TRY(from.finish_stored());
    into.table.add_deleted({.hash = hash, .modified = LogIndex{modified}});
    return {};
  }
  UnixTime deadline = {};
  if (into.log_time) {
    const std::uint64_t stored = from.varint(INT64_MAX);
    const std::int64_t moved = static_cast<std::int64_t>(stored) - into.milliseconds_back;
    if (stored != 0) deadline = std::max(UnixTime{moved}, kFirstDeadline);
  }
  const ByteView key = from.varbytes(kKeyBytesMax);
  const ByteView value = from.varbytes(kValueBytesMax);
  PROA_TRY(from.finish_stored());
  into.table.load(key, {.value = SharedBytes::copy_of(value), .modified = LogIndex{modified}},
                  deadline);
  return {};
}

/// The records of the next block; empty after the last one.
Result<std::vector<std::byte>> read_block(ByteSource& source, std::uint32_t& chain) {
  std::array<std::byte, kBlockHeadBytes> head = {};
  PROA_TRY(read_exactly(source, head));
  ByteReader from{head};
  const std::uint32_t bytes = from.u32();
  const std::uint32_t checksum = from.u32();
  if (bytes > kBlockBytesMax) {
    return fail(Errc::corrupt, "a block of the snapshot has a size of " + std::to_string(bytes) +
                                   " bytes, above the limit of " + std::to_string(kBlockBytesMax) +
                                   "; the snapshot is damaged: use an older one");
  }
  std::vector<std::byte> records(bytes);
  PROA_TRY(read_exactly(source, records));
  chain = crc32c(records, chain);
  if (chain != checksum) {
    return fail(
        Errc::corrupt,
        "a block of the snapshot of the key-value store does not match its checksum; the snapshot "
        "is damaged: use an older one");
  }
  return records;
}

}  // namespace

Result<void> write_snapshot(const TableImage& image, std::optional<UnixTime> log_time,
                            SnapshotSink& sink) {
  ByteWriter bytes;
  bytes.raw(view_of(kMagic));
  bytes.u32(log_time ? kVersion2 : kVersion1);
  bytes.u64(image.size());
  if (log_time) {
    bytes.u64(static_cast<std::uint64_t>(log_time->milliseconds));
    bytes.u64(image.deleted().forgotten().value);
  }
  std::uint32_t chain = crc32c(bytes.view());
  PROA_TRY(sink.write(bytes.view()));
  bytes.clear();
  for (const DeletedKeys::Key& key : image.deleted().keys()) {
    if (key.modified == LogIndex{}) continue;
    bytes.u8(kDeletedKey);
    bytes.varint(key.modified.value);
    bytes.u32(key.hash);
  }
  const auto write_keys = [&](const Bucket& bucket) -> Result<void> {
    bucket.prefetch_records();
    for (const Record::Owner& record : bucket.records()) {
      bytes.u8(kString);
      bytes.varint(record->item.modified.value);
      if (log_time) bytes.varint(static_cast<std::uint64_t>(record->deadline.milliseconds));
      bytes.varbytes(view_of(record->key().text));
      bytes.varbytes(record->item.value);
      if (bytes.size() >= kBlockBytes) PROA_TRY(write_block(bytes, chain, sink));
    }
    return {};
  };
  for (const auto& shard : image.shards()) {
    for (const Shard::Slot& slot : shard->slots)
      PROA_TRY(write_keys(*slot.bucket));
  }
  if (bytes.size() > 0) PROA_TRY(write_block(bytes, chain, sink));
  return write_block(bytes, chain, sink);
}

Result<StoredState> read_snapshot(ByteSource& source, const ReadingOptions& options) {
  PROA_TRY(const Header header, read_header(source));
  StoredState state;
  if (header.log_time) {
    state.log_time = std::min(*header.log_time, std::max(options.time_max, kFirstDeadline));
    state.milliseconds_back = header.log_time->milliseconds - state.log_time->milliseconds;
    state.table.remember_deletions(std::max(header.forgotten, options.changed_at));
  }
  for (std::uint32_t chain = header.checksum;;) {
    PROA_TRY(const std::vector<std::byte> records, read_block(source, chain));
    if (records.empty()) break;
    for (ByteReader from{records}; !from.at_end();)
      PROA_TRY(read_record(from, options.changed_at, state));
    if (state.table.bytes() > options.bytes_max) return state;
  }
  if (state.table.size() != header.keys) {
    return fail(Errc::corrupt, "the snapshot holds " + std::to_string(state.table.size()) +
                                   " keys, its header says " + std::to_string(header.keys) +
                                   "; it is damaged: use an older one");
  }
  state.table.end_load();
  return state;
}

}  // namespace proa::kv
