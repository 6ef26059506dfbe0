#include "kv/data/dictionary.hpp"

#include <algorithm>
#include <string>

#include "proa/base/checksum.hpp"
#include "proa/base/detail/byte_order.hpp"
#include "proa/base/detail/byte_writer.hpp"

// An item is the CRC-32C of the name (big endian; not in a small dictionary), the length of the
// name (LEB128), the name, and the value. Unless the dictionary is small, the items are sorted.

namespace proa::kv {
namespace {

constexpr std::size_t kNameChecksumBytes = 4;

/// An item up to its value.
class EntryHead {
 public:
  EntryHead(std::string_view name, bool is_small) {
    if (!is_small) bytes_.u32(crc32c(view_of(name)));
    bytes_.varbytes(view_of(name));
  }
  std::string_view text() const { return text_of(bytes_.view()); }

 private:
  BasicByteWriter<std::endian::big> bytes_ = {};
};

Dictionary::Entry split_entry(std::string_view item) {
  std::size_t length = 0;
  std::size_t at = 0;
  for (std::uint8_t byte = 0x80; byte >= 0x80; ++at) {
    byte = static_cast<std::uint8_t>(item[at]);
    length |= std::size_t{byte & 0x7FU} << (7 * at);
  }
  return {{item.data() + at, length}, {item.data() + at + length, item.size() - at - length}};
}

std::uint32_t name_checksum_in(std::string_view item) {
  return from_big_endian<std::uint32_t>(view_of(item).data());
}

}  // namespace

Dictionary::Entry Dictionary::Cursor::operator*() const {
  return split_entry((*item_).substr(is_small_ ? 0 : kNameChecksumBytes));
}

std::optional<std::string_view> Dictionary::find(std::string_view name) const {
  return place_of(name).value;
}

Dictionary::Place Dictionary::place_of(std::string_view name) const {
  if (!is_small_) {
    const EntryHead head{name, false};
    const Tree::Cursor item = items_.lower_bound(head.text());
    if (!item || !(*item).starts_with(head.text())) return {item.rank()};
    return {item.rank(), (*item).substr(head.text().size())};
  }
  Tree::Cursor item = items_.at(0);
  for (; item; item.next()) {
    const Entry entry = split_entry(*item);
    // Names often differ only at their ends.
    if (entry.name.size() != name.size()) continue;
    if (name.empty() || (entry.name.back() == name.back() && entry.name == name))
      return {item.rank(), entry.value};
  }
  return {item.rank()};
}

Dictionary::Page Dictionary::scan(std::uint64_t cursor, std::uint64_t count) const {
  if (is_small_) return {.count = size()};
  if (cursor > UINT32_MAX) return {};
  // A cursor is a checksum, so a page must have all entries with that of its last one.
  const auto from = [this](std::uint64_t checksum) {
    if (checksum > UINT32_MAX) return items_.at(size());
    return items_.lower_bound(text_of(big_endian(static_cast<std::uint32_t>(checksum))));
  };
  const std::uint64_t first = from(cursor).rank();
  if (count >= size() - first) return {first, size() - first};
  const std::string_view last = items_[first + std::max<std::uint64_t>(count, 1) - 1];
  const Tree::Cursor next = from(std::uint64_t{name_checksum_in(last)} + 1);
  return {first, next.rank() - first, next ? name_checksum_in(*next) : 0};
}

bool Dictionary::set(std::string_view name, std::string_view value) {
  const Place place = place_of(name);
  set_at(place, name, value);
  return !place.value;
}

bool Dictionary::add(std::string_view name, std::string_view value) {
  const Place place = place_of(name);
  if (!place.value) set_at(place, name, value);
  return !place.value;
}

bool Dictionary::erase(std::string_view name) {
  const Place place = place_of(name);
  if (place.value) erase_at(place.rank);
  return place.value.has_value();
}

void Dictionary::set_at(const Place& place, std::string_view name, std::string_view value) {
  if (std::max(name.size(), value.size()) > kShortBytesMax) had_long_entry_ = true;
  const EntryHead head{name, is_small_};
  if (place.value) return items_.replace(place.rank, head.text(), value);
  items_.insert(place.rank, head.text(), value);
  if (is_small_ && size() > small_max_) order_by_checksum();
}

void Dictionary::order_by_checksum() {
  const Tree small = std::exchange(items_, {});
  is_small_ = false;
  for (Tree::Cursor item = small.at(0); item; item.next()) {
    const Entry entry = split_entry(*item);
    set(entry.name, entry.value);
  }
}

void Dictionary::save(PieceSink& sink) const {
  // The forms: 0 is a listpack, 1 another small dictionary, 2 is ordered by checksums.
  sink.add_number(is_small_ ? std::uint64_t{had_long_entry_} : 2);
  sink.add_number(size());
  for (Cursor entry = at(0); entry; entry.next()) {
    const auto [name, value] = *entry;
    sink.add(name);
    sink.add(value);
  }
}

Result<Dictionary> Dictionary::load(PieceSource& source, std::uint16_t small_max) {
  PROA_TRY(const std::uint64_t form, source.next_number());
  PROA_TRY(const std::uint64_t count, source.next_number());
  if (form > 2 || (form < 2 && count > small_max))
    return fail(Errc::corrupt, "a collection has an invalid form");
  Dictionary loaded{small_max};
  loaded.is_small_ = form < 2;
  loaded.had_long_entry_ = form == 1;
  std::string previous;
  for (std::uint64_t i = 0; i < count; ++i) {
    PROA_TRY(const std::string_view name, source.next());
    const EntryHead head{name, loaded.is_small_};
    if (loaded.is_small_ ? loaded.find(name).has_value() : head.text() <= previous)
      return fail(Errc::corrupt, "a collection has an element twice or in the wrong order");
    previous = head.text();
    PROA_TRY(const std::string_view value, source.next());
    loaded.items_.push_back(head.text(), value);
    PROA_TRY(source.expect_room(loaded.bytes()));
  }
  return loaded;
}

}  // namespace proa::kv
