#include <algorithm>
#include <cstring>

#include "proa/base/detail/byte_order.hpp"
#include "proa/wire/buffer_writer.hpp"
#include "proa/wire/entry_codec.hpp"
#include "proa/wire/entry_layout.hpp"
#include "proa/wire/time_codec.hpp"

namespace proa::wire {
namespace {

/// The bytes before the payload. They are the same for all entries with the same time.
class Opening {
 public:
  explicit Opening(const WallTime& time) : time_(time) {
    const BinaryTime encoded = encode_binary_time(time);
    put(kEntryStart.substr(0, kEntryStart.size() - 1));
    bytes_[size_++] = static_cast<std::byte>(0xa0 | encoded.size);
    put(text_of(ByteView{encoded.bytes, encoded.size}));
    put(kDataKey);
  }

  bool is_for(const WallTime& time) const { return time_ == time; }
  std::size_t size() const { return size_; }

  /// The entry continues for more than kBytesMax - size() bytes.
  void write(BufferWriter& out) const { out.put_first(bytes_, size_); }

 private:
  static constexpr std::size_t kBytesMax = 40;

  void put(std::string_view text) {
    std::memcpy(bytes_ + size_, text.data(), text.size());
    size_ += text.size();
  }

  WallTime time_;
  std::size_t size_ = 0;
  std::byte bytes_[kBytesMax] = {};
};

std::size_t string_head_size(const SharedBytes& bytes) {
  if (bytes.data() == nullptr || bytes.size() < 32) return 1;
  return bytes.size() <= 0xffff ? 3 : 5;
}

bool is_not_copied(const NewEntry& entry) { return entry.data.size() >= kDataApartMin; }

/// Without a payload that is not copied.
std::size_t encoded_size(const NewEntry& entry, std::size_t opening_size) {
  return opening_size + string_head_size(entry.data) +
         (is_not_copied(entry) ? 0 : entry.data.size()) + kExtensionsKey.size() +
         string_head_size(entry.extensions) + entry.extensions.size() + kIndexKey.size() +
         number_size(entry.index.value) + kTermKey.size() + number_size(entry.term.value) +
         kTypeKey.size() + number_size(static_cast<std::uint64_t>(entry.kind));
}

Entry write_entry(BufferWriter& out, const NewEntry& from, const Opening& opening) {
  const std::byte* const begin = out.at();
  opening.write(out);
  out.string_head(from.data);
  const bool data_apart = is_not_copied(from);
  const std::byte* const split = out.at();
  const ByteView data = data_apart ? from.data.view() : out.string_body(from.data);
  out.put(kExtensionsKey);
  out.string_head(from.extensions);
  const ByteView extensions = out.string_body(from.extensions);
  out.put(kIndexKey);
  out.number(from.index.value);
  out.put(kTermKey);
  out.number(from.term.value);
  out.put(kTypeKey);
  out.number(static_cast<std::uint64_t>(from.kind));
  return Entry{.index = from.index,
               .term = from.term,
               .kind = from.kind,
               .data_apart = data_apart,
               .appended_at = from.appended_at,
               .data = data,
               .extensions = extensions,
               .head = {begin, data_apart ? split : out.at()},
               .tail = data_apart ? ByteView{split, out.at()} : ByteView{}};
}

}  // namespace

SharedBytes encode_cluster(ClusterId cluster) {
  std::string bytes{kClusterMark};
  bytes += text_of(ByteView{big_endian(cluster.value)});
  return SharedBytes::take(std::move(bytes));
}

std::shared_ptr<const EntryBlock> encode_block(std::span<const NewEntry> entries) {
  auto block = std::make_shared<EntryBlock>();
  if (entries.empty()) return block;
  Opening opening{entries.front().appended_at};
  std::size_t bytes = 0;
  for (const NewEntry& entry : entries) {
    PROA_ASSERT(entry.data.size() <= UINT32_MAX);
    PROA_ASSERT(entry.extensions.size() <= UINT32_MAX);
    if (!opening.is_for(entry.appended_at)) opening = Opening{entry.appended_at};
    bytes += encoded_size(entry, opening.size());
    if (is_not_copied(entry)) block->owners.push_back(entry.data);
  }
  auto buffer = std::make_shared_for_overwrite<std::byte[]>(bytes);
  BufferWriter out{buffer.get()};
  block->entries.reserve(entries.size());
  for (const NewEntry& entry : entries) {
    if (!opening.is_for(entry.appended_at)) opening = Opening{entry.appended_at};
    block->entries.emplace_back(write_entry(out, entry, opening));
  }
  PROA_ASSERT(out.at() == buffer.get() + bytes);
  const ByteView written{buffer.get(), bytes};
  block->owners.emplace_back(std::move(buffer), written);
  return block;
}

EntryView with_encoded_form(EntryView entries) {
  const auto is_encoded = [](const EntryRun& run) { return !run.entries().front().head.empty(); };
  if (std::ranges::all_of(entries.runs(), is_encoded)) return entries;
  std::vector<NewEntry> plain;
  plain.reserve(entries.size());
  for (const EntryRun& run : entries.runs()) {
    const auto shared = [&](ByteView bytes) {
      return bytes.data() == nullptr ? SharedBytes{} : SharedBytes{run.block, bytes};
    };
    for (const Entry& entry : run.entries()) {
      plain.push_back({.index = entry.index,
                       .term = entry.term,
                       .kind = entry.kind,
                       .appended_at = entry.appended_at,
                       .data = shared(entry.data),
                       .extensions = shared(entry.extensions)});
    }
  }
  return EntryView{encode_block(plain)};
}

}  // namespace proa::wire
