#include "tests/fuzz/stored_files.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "proa/base/checksum.hpp"
#include "proa/store/format/directory.hpp"
#include "proa/store/snapshots/snapshot_meta_json.hpp"
#include "proa/store/wal/wal_records.hpp"

namespace proa::fuzz {
namespace {

using store::kBatchHeaderBytes;
using store::kFooterHeaderBytes;
using store::kSegmentHeaderBytes;

constexpr std::size_t kBlockBytes = store::kBlockBytesMin;
constexpr std::size_t kSlotHeaderBytes = 32;

template <class Number>
Number get(ByteView bytes, std::size_t offset) {
  return ByteReader{bytes.subspan(offset)}.fixed<Number>();
}

void put(std::span<std::byte> bytes, std::size_t offset, std::uint32_t number) {
  std::ranges::copy(little_endian(number), bytes.subspan(offset).begin());
}

/// As many of the bytes as there are.
ByteView up_to(ByteView bytes, std::uint64_t count) {
  return bytes.first(std::min<std::uint64_t>(count, bytes.size()));
}

void seal_header(std::span<std::byte> bytes, std::uint32_t seed = 0) {
  const std::size_t end = up_to(bytes, get<std::uint16_t>(bytes, 6)).size();
  if (end >= sizeof seed)
    put(bytes, end - sizeof seed, crc32c(bytes.first(end - sizeof seed), seed));
}

ByteView slot_body(ByteView slot) {
  return up_to(slot.subspan(kSlotHeaderBytes), get<std::uint32_t>(slot, 16));
}

/// Both copies get the values of the first one.
void seal_stable(std::span<std::byte> file) {
  const std::span<std::byte> slot = file.first(file.size() / 2);
  put(slot, 20, crc32c(slot_body(slot)));
  seal_header(slot);
  std::ranges::copy(slot, slot.end());
}

std::array<std::uint64_t*, 6> numbers_in(SnapshotMeta& meta) {
  return {&meta.last.index.value, &meta.last.term.value,   &meta.configuration.index.value,
          &meta.cluster.value,    &meta.catch_up_to.value, &meta.size};
}

void write_file(FileSystem& files, const std::string& path, ByteView bytes) {
  PROA_ASSERT(files.create_directories(store::parent_of(path)));
  PROA_ASSERT(files.open(path, OpenMode::create).value()->write_at(0, bytes));
}

}  // namespace

StoredFiles::StoredFiles(FileSystem& files, const std::string& directory) : directory_(directory) {
  read_folder(files, directory);
}

void StoredFiles::read_folder(FileSystem& files, const std::string& folder) {
  const std::vector<DirectoryEntry> entries = files.list(folder).value();
  for (const DirectoryEntry& entry : entries) {
    const std::string path = store::join(folder, entry.name);
    if (entry.is_directory) {
      read_folder(files, path);
      continue;
    }
    const auto file = files.open(path, OpenMode::read).value();
    Bytes bytes(file->size().value());
    PROA_ASSERT(file->read_at(0, bytes));
    if (entry.name == "meta.json") {
      SnapshotMeta meta = store::decode_meta(text_of(bytes)).value().meta;
      ByteWriter numbers;
      for (const std::uint64_t* number : numbers_in(meta))
        numbers.u64(*number);
      numbers_[path] = numbers.copy();
    }
    if (store::parse_segment_name(entry.name)) {
      add_segment(std::move(bytes));
    } else {
      files_[path] = std::move(bytes);
    }
  }
}

void StoredFiles::add_segment(Bytes bytes) {
  const store::SegmentHeader header = store::decode_segment_header(bytes).value();
  Segment segment{.footer = {header.data_bytes, bytes.size() - header.data_bytes}};
  for (std::size_t at = header.first_batch_offset(); at < header.data_bytes; at += kBlockBytes) {
    if (const auto batch =
            store::decode_batch_header(ByteView{bytes}.subspan(at), crc_seed(header)))
      segment.batches.push_back({at, kBatchHeaderBytes + batch->bytes});
  }
  segment.bytes = std::move(bytes);
  segments_.push_back(std::move(segment));
}

std::vector<std::span<std::byte>> StoredFiles::parts() {
  const std::span<std::byte> stable = files_.at(store::join(directory_, "stable"));
  std::vector<std::span<std::byte>> parts{
      stable.first(kSlotHeaderBytes + slot_body(stable).size())};
  for (auto& [path, numbers] : numbers_)
    parts.emplace_back(numbers);
  for (Segment& segment : segments_) {
    const std::span<std::byte> bytes = segment.bytes;
    parts.push_back(bytes.first(kSegmentHeaderBytes));
    for (const Place& batch : segment.batches)
      parts.push_back(bytes.subspan(batch.offset, batch.bytes));
    if (segment.footer.bytes > 0) parts.push_back(bytes.subspan(segment.footer.offset));
  }
  return parts;
}

/// `chain` is the chain value of the last batch so far.
void StoredFiles::seal(Segment& segment, std::uint32_t& chain) {
  const std::span<std::byte> bytes = segment.bytes;
  put(bytes, 52, chain);
  seal_header(bytes);
  std::ranges::copy(bytes.first(kBlockBytes), bytes.subspan(kBlockBytes).begin());
  const std::uint32_t seed = store::crc_seed({.salt = get<std::uint64_t>(bytes, 40)});
  for (const Place& place : segment.batches) {
    const std::span<std::byte> batch = bytes.subspan(place.offset);
    put(batch, 72, chain);
    chain = crc32c(up_to(batch.subspan(kBatchHeaderBytes), get<std::uint64_t>(batch, 48)),
                   crc32c(batch.subspan(8, 64), chain));
    put(batch, 76, chain);
    seal_header(batch, seed);
  }
  if (segment.footer.bytes == 0) return;
  const std::span<std::byte> footer = bytes.subspan(segment.footer.offset);
  put(footer, 32,
      crc32c(up_to(footer.subspan(kFooterHeaderBytes), get<std::uint64_t>(footer, 24))));
  put(footer, 36, chain);
  seal_header(footer, seed);
}

void StoredFiles::write_to(FileSystem& files) && {
  seal_stable(files_.at(store::join(directory_, "stable")));
  for (const auto& [path, numbers] : numbers_) {
    store::MetaFile file = store::decode_meta(text_of(files_.at(path))).value();
    ByteReader reader{numbers};
    for (std::uint64_t* number : numbers_in(file.meta))
      *number = reader.u64();
    const std::string text = store::encode_meta(file);
    files_.at(path).assign(view_of(text).begin(), view_of(text).end());
  }
  for (const auto& [path, bytes] : files_)
    write_file(files, path, bytes);
  std::uint32_t chain = 0;
  for (Segment& segment : segments_) {
    seal(segment, chain);
    const std::string name = store::segment_name(get<std::uint64_t>(segment.bytes, 8),
                                                 LogIndex{get<std::uint64_t>(segment.bytes, 16)});
    write_file(files, store::join(store::join(directory_, "log"), name), segment.bytes);
  }
}

}  // namespace proa::fuzz
