#include "proa/wire/short_entries.hpp"

#include <optional>

#include "proa/wire/buffer_writer.hpp"
#include "proa/wire/entry_codec.hpp"
#include "proa/wire/entry_layout.hpp"
#include "proa/wire/msgpack_reader.hpp"

namespace proa::wire {
namespace {

constexpr std::size_t kTimeBytes = 15;
constexpr std::size_t kBeforeData = kEntryStart.size() + kTimeBytes + kDataKey.size();
constexpr std::string_view kBetweenDataAndIndex =
    "\xaa"
    "Extensions\xc0\xa5"
    "Index";
constexpr std::size_t kAfterIndexMax = 32;  // limits what one short entry expands to
constexpr std::size_t kStringHeadMax = 3;

/// An entry in the usual form, without extensions.
struct Parts {
  ByteView before_data;
  ByteView data;  ///< with its msgpack head
  ByteView after_index;
};

/// The fixstr or str 16 at the start of `bytes`, with its head. Empty: there is no complete one.
ByteView string_at(ByteView bytes) {
  if (bytes.empty()) return {};
  const auto tag = static_cast<std::uint8_t>(bytes[0]);
  std::size_t size = 0;
  if (tag >= 0xa0 && tag <= 0xbf) {
    size = 1 + (tag & 0x1fU);
  } else if (tag == 0xda && bytes.size() >= kStringHeadMax) {
    size = kStringHeadMax + from_big_endian<std::uint16_t>(&bytes[1]);
  }
  return bytes.first(size <= bytes.size() ? size : 0);
}

/// As equal(), without a call: the parts are short, and each entry has several.
[[gnu::always_inline]] inline bool same(ByteView a, ByteView b) {
  using Word = std::uint64_t;
  if (a.size() != b.size()) return false;
  if (a.size() < sizeof(Word)) {
    std::byte differs = {};
    for (std::size_t at = 0; at < a.size(); ++at)
      differs |= a[at] ^ b[at];
    return differs == std::byte{};
  }
  const auto differs_at = [&](std::size_t at) {
    return from_big_endian<Word>(a.data() + at) ^ from_big_endian<Word>(b.data() + at);
  };
  Word differs = differs_at(a.size() - sizeof(Word));
  for (std::size_t at = 0; at + sizeof(Word) < a.size(); at += sizeof(Word))
    differs |= differs_at(at);
  return differs == 0;
}

/// Removes `expected` from the start of `bytes`. False: they begin otherwise.
bool skip(ByteView& bytes, ByteView expected) {
  if (bytes.size() < expected.size() || !same(bytes.first(expected.size()), expected)) return false;
  bytes = bytes.subspan(expected.size());
  return true;
}

template <class T>
bool skip_tagged(ByteView& bytes, std::byte tag, std::uint64_t value) {
  if (bytes.size() <= sizeof(T) || bytes[0] != tag || from_big_endian<T>(&bytes[1]) != value)
    return false;
  bytes = bytes.subspan(1 + sizeof(T));
  return true;
}

/// As skip(), for the bytes of BufferWriter::number(). Writing them for a comparison would make the
/// processor wait for its stores.
bool skip_number(ByteView& bytes, std::uint64_t value) {
  if (value > 0xffffffff) return skip_tagged<std::uint64_t>(bytes, std::byte{0xcf}, value);
  if (value > 0xffff) return skip_tagged<std::uint32_t>(bytes, std::byte{0xce}, value);
  if (value > 0xff) return skip_tagged<std::uint16_t>(bytes, std::byte{0xcd}, value);
  if (value > 0x7f) return skip_tagged<std::uint8_t>(bytes, std::byte{0xcc}, value);
  const auto only = static_cast<std::byte>(value);
  return skip(bytes, {&only, 1});
}

/// Looks only at the bytes, so that shorten() and expand() find the same parts.
std::optional<Parts> parts_of(ByteView entry, LogIndex index) {
  if (entry.size() <= kBeforeData) return std::nullopt;
  const ByteView data = string_at(entry.subspan(kBeforeData));
  ByteView rest = entry.subspan(kBeforeData + data.size());
  const bool is_usual = !data.empty() && skip(rest, view_of(kBetweenDataAndIndex)) &&
                        skip_number(rest, index.value) && rest.size() <= kAfterIndexMax;
  if (!is_usual) return std::nullopt;
  return Parts{.before_data = entry.first(kBeforeData), .data = data, .after_index = rest};
}

std::optional<Parts> parts_of(const Entry& entry) {
  const bool is_one_piece = !entry.data_apart && entry.tail.empty();
  return is_one_piece ? parts_of(entry.head, entry.index) : std::nullopt;
}

bool are_alike(const Parts& a, const Parts& b) {
  return same(a.before_data.first<kBeforeData>(), b.before_data.first<kBeforeData>()) &&
         same(a.after_index, b.after_index);
}

bool is_worth_shortening(const EntryView& entries, std::size_t saving_min) {
  if (entries.empty() || entries.encoded_bytes() >= entries.size() * kDataApartMin) return false;
  const std::size_t beside_data = entries.back().encoded_size() - entries.back().data.size();
  return (entries.size() - 1) * beside_data >= saving_min;
}

void add(ShortenedEntries& to, ByteView bytes) {
  if (bytes.empty()) return;
  to.bytes += bytes.size();
  if (to.pieces.empty() || to.pieces.back().data() + to.pieces.back().size() != bytes.data()) {
    to.pieces.push_back(bytes);
    return;
  }
  to.pieces.back() = {to.pieces.back().data(), to.pieces.back().size() + bytes.size()};
}

/// Counts what a BufferWriter would write.
struct ByteCounter {
  void put(ByteView part) { bytes += part.size(); }
  void number(std::uint64_t value) { bytes += number_size(value); }
  std::size_t bytes = 0;
};

template <class Writer>
Result<void> write_expanded(ByteView shortened, LogIndex index, Writer& out) {
  std::optional<Parts> pattern;
  std::vector<Entry> whole;
  for (MsgpackReader in{shortened}; !in.rest().empty(); index = next(index)) {
    const ByteView data = pattern ? string_at(in.rest()) : ByteView{};
    if (!data.empty()) {
      in.advance(data.size());
      out.put(pattern->before_data.first<kBeforeData>());
      out.put(data);
      out.put(view_of(kBetweenDataAndIndex));
      out.number(index.value);
      out.put(pattern->after_index);
      continue;
    }
    whole.clear();
    if (!read_entry(in, whole)) {
      return fail(Errc::protocol_error, "an entry cannot be decoded: " +
                                            (in.incomplete() ? "it is incomplete" : in.error()));
    }
    out.put(whole.front().head);
    pattern = parts_of(whole.front().head, index);
  }
  return {};
}

}  // namespace

[[gnu::flatten]] ShortenedEntries shorten(const EntryView& entries, std::size_t saving_min) {
  constexpr std::size_t kUsualPieces = 4;  // the log adds a header and zeros
  ShortenedEntries result;
  result.pieces.reserve(kUsualPieces);
  if (!is_worth_shortening(entries, saving_min)) {
    entries.for_each_piece([&](ByteView piece) { add(result, piece); });
    return result;
  }
  std::optional<Parts> pattern;
  std::byte* unused = nullptr;  // of result.strings
  entries.for_each([&](const Entry& entry) {
    const std::optional<Parts> parts = parts_of(entry);
    if (!parts || !pattern || !are_alike(*parts, *pattern)) {
      pattern = parts;
      add(result, entry.head);
      if (entry.data_apart) add(result, entry.data);
      add(result, entry.tail);
      return;
    }
    if (unused == nullptr) {
      result.strings = std::make_unique_for_overwrite<std::byte[]>(entries.encoded_bytes());
      unused = result.strings.get();
    }
    std::memcpy(unused, parts->data.data(), parts->data.size());
    add(result, {unused, parts->data.size()});
    unused += parts->data.size();
  });
  return result;
}

Result<SharedBytes> expand(const SharedBytes& shortened, LogIndex first) {
  ByteCounter counter;
  PROA_TRY(write_expanded(shortened, first, counter));
  if (counter.bytes == shortened.size()) return shortened;
  auto buffer = std::make_shared_for_overwrite<std::byte[]>(counter.bytes);
  BufferWriter out{buffer.get()};
  PROA_TRY(write_expanded(shortened, first, out));
  const ByteView written{buffer.get(), counter.bytes};
  return SharedBytes{std::move(buffer), written};
}

}  // namespace proa::wire
