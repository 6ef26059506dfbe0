#include "proa/store/wal/wal_torn_batch.hpp"

#include <algorithm>
#include <vector>

#include "proa/store/format/directory.hpp"

namespace proa::store {
namespace {

/// Empty if no batch can follow.
Result<std::vector<std::byte>> read_next_block(const Tail& tail) {
  const SegmentHeader& header = tail.segment->header;
  std::vector<std::byte> block;
  if (tail.sealed || tail.end + header.block_bytes > header.data_bytes) return block;
  block.resize(header.block_bytes);
  PROA_TRY(read_padded(*tail.segment->file, tail.end, block));
  return block;
}

}  // namespace

Result<std::optional<LogIndex>> find_torn_batch(const Tail& tail) {
  PROA_TRY(const std::vector<std::byte> block, read_next_block(tail));
  const BatchHeader expected{.segment = tail.segment->header.sequence,
                             .batch = tail.last_batch + 1,
                             .previous_chain = tail.last_chain};
  if (block.empty() || !resembles(block, expected)) return std::optional<LogIndex>{};
  const auto header = decode_batch_header(block, crc_seed(tail.segment->header));
  const bool names_entries = header && header->batch == expected.batch &&
                             header->first_index < header->first_index + header->count;
  return std::optional{names_entries ? previous(header->first_index + header->count)
                                     : kIndexUnknown};
}

Result<void> clear_next_block(const Tail& tail) {
  PROA_TRY(std::vector<std::byte> block, read_next_block(tail));
  if (std::ranges::all_of(block, [](std::byte b) { return b == std::byte{}; })) return {};
  std::ranges::fill(block, std::byte{});
  return tail.segment->file->write_at(tail.end, ByteView{block});
}

}  // namespace proa::store
