#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "proa/wire/entry_codec.hpp"
#include "proa/wire/short_entries.hpp"

// The decoder of entries must not read beyond its input, and accepted entries must survive
// encoding and the log. The first byte is the number of entries.

namespace proa::wire {
namespace {

void expect_inside(ByteView part, ByteView whole) {
  if (part.empty()) return;
  PROA_ASSERT(part.data() >= whole.data());
  PROA_ASSERT(part.data() + part.size() <= whole.data() + whole.size());
}

std::string bytes_of(const EntryBlock& block) {
  std::string all;
  for (const Entry& entry : block.entries) {
    all += text_of(entry.head);
    if (entry.data_apart) all += text_of(entry.data);
    all += text_of(entry.tail);
  }
  return all;
}

std::shared_ptr<const EntryBlock> encoded_anew(const EntryBlock& block) {
  std::vector<NewEntry> entries;
  for (const Entry& entry : block.entries) {
    entries.push_back({.index = entry.index,
                       .term = entry.term,
                       .kind = entry.kind,
                       .appended_at = entry.appended_at,
                       .data = {nullptr, entry.data},
                       .extensions = {nullptr, entry.extensions}});
  }
  return encode_block(entries);
}

void expect_same_after_log(const EntryView& entries, ByteView encoded) {
  std::string stored;
  const ShortenedEntries shortened = shorten(entries);
  for (const ByteView piece : shortened.pieces)
    stored += text_of(piece);
  const auto expanded = expand(SharedBytes::copy_of(stored), entries.first_index());
  PROA_ASSERT(expanded.has_value());
  PROA_ASSERT(equal(*expanded, encoded));
  if (entries.empty()) return;
  ShortenedReader reader{SharedBytes::copy_of(stored), entries.first_index()};
  const IndexRange later_half{entries.first_index() + entries.size() / 2, entries.last_index()};
  const Result<EntryView> part = reader.read(later_half, SIZE_MAX);
  PROA_ASSERT(part.has_value());
  PROA_ASSERT(*part == entries.sub(later_half));
}

void test(ByteView input) {
  const auto count = static_cast<std::size_t>(input[0]);
  const SharedBytes chunk = SharedBytes::copy_of(input.subspan(1));
  static_cast<void>(expand(chunk, {count}));
  const auto decoded = decode_block(chunk, count);
  if (!decoded || !decoded->has_value()) return;
  const EntryBlock& block = *(*decoded)->block;
  PROA_ASSERT(block.entries.size() == count);
  PROA_ASSERT((*decoded)->bytes <= chunk.size());
  for (const Entry& entry : block.entries) {
    expect_inside(entry.head, chunk);
    static_cast<void>(describe(entry));
  }
  expect_same_after_log(EntryView{(*decoded)->block}, chunk.view().first((*decoded)->bytes));
  const SharedBytes anew = SharedBytes::take(bytes_of(*encoded_anew(block)));
  const auto again = decode_block(anew, count);
  PROA_ASSERT(again.has_value());
  PROA_ASSERT(again->has_value());
  PROA_ASSERT((*again)->bytes == anew.size());
  for (std::size_t i = 0; i < count; ++i) {
    PROA_ASSERT(same_entry(block.entries[i], (*again)->block->entries[i]));
  }
}

}  // namespace
}  // namespace proa::wire

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size > 0) proa::wire::test(std::as_bytes(std::span{data, size}));
  return 0;
}
