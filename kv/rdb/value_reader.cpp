#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "kv/floating.hpp"
#include "kv/rdb/intset.hpp"
#include "kv/rdb/listpack.hpp"
#include "kv/rdb/streams.hpp"
#include "kv/rdb/values.hpp"
#include "kv/rdb/ziplist.hpp"

namespace proa::kv::rdb {
namespace {

Failure duplicate_element() { return damaged("an element comes twice"); }

Result<void> add_item(List& list, std::string_view element) {
  list.push_back(element);
  return {};
}

Result<void> add_item(Set& set, std::string_view member) {
  if (!set.add(member)) return duplicate_element();
  return {};
}

Result<void> add_scored(SortedSet& set, std::string_view member, std::optional<double> score) {
  if (!score || std::isnan(*score)) return damaged("a score is no number");
  if (!set.add(member, *score)) return duplicate_element();
  return {};
}

/// A later deadline than Redis allows, which Valkey may have, becomes the latest.
Result<void> add_field(Hash& hash, std::string_view name, std::string_view value,
                       std::int64_t deadline) {
  if (deadline < 0) return damaged("the deadline of a field is negative");
  if (!hash.set({name, value, std::min(UnixTime{deadline}, Hash::kDeadlineMax)}, {}))
    return duplicate_element();
  return {};
}

// Each of the following functions reads one member or field into a collection.

template <class Collection>
Result<void> plain_item(Reader& from, Collection& collection) {
  PROA_TRY(const std::string element, from.string());
  return add_item(collection, element);
}

template <class Collection>
Result<void> packed_item(Elements& from, Collection& collection) {
  PROA_TRY(const std::string element, from.next());
  return add_item(collection, element);
}

Result<void> member_with_binary_score(Reader& from, SortedSet& set) {
  PROA_TRY(const std::string member, from.string());
  PROA_TRY(const std::uint64_t bits, from.little(8));
  return add_scored(set, member, std::bit_cast<double>(bits));
}

/// The score has its length in one byte, whose highest values are NaN, infinity and -infinity.
Result<void> member_with_text_score(Reader& from, SortedSet& set) {
  PROA_TRY(const std::string member, from.string());
  PROA_TRY(const std::uint64_t length, from.little(1));
  if (length == 253) return add_scored(set, member, std::nullopt);
  if (length > 253) return add_scored(set, member, parse_double(length == 254 ? "inf" : "-inf"));
  PROA_TRY(const std::string_view score, from.raw(length));
  return add_scored(set, member, parse_double(score));
}

Result<void> packed_member(Elements& from, SortedSet& set) {
  PROA_TRY(const std::string member, from.next());
  PROA_TRY(const std::string score, from.next());
  return add_scored(set, member, parse_double(score));
}

Result<void> field_until(Reader& from, Hash& hash, std::int64_t deadline) {
  PROA_TRY(const std::string name, from.string());
  PROA_TRY(const std::string value, from.string());
  return add_field(hash, name, value, deadline);
}

Result<void> plain_field(Reader& from, Hash& hash) { return field_until(from, hash, 0); }

/// The deadline comes last, and -1 stands for none.
Result<void> field_of_valkey(Reader& from, Hash& hash) {
  PROA_TRY(const std::string name, from.string());
  PROA_TRY(const std::string value, from.string());
  PROA_TRY(const std::uint64_t bits, from.little(8));
  const auto deadline = static_cast<std::int64_t>(bits);
  return add_field(hash, name, value, deadline == -1 ? 0 : deadline == 0 ? 1 : deadline);
}

template <bool kHasDeadline>
Result<void> packed_field(Elements& from, Hash& hash) {
  PROA_TRY(const std::string name, from.next());
  PROA_TRY(const std::string value, from.next());
  PROA_TRY(const std::int64_t deadline, kHasDeadline ? from.next_integer() : 0);
  return add_field(hash, name, value, deadline);
}

template <class Format, class Collection>
Result<void> unpack_into(Reader& from, Collection& collection,
                         Result<void> (*read_one)(Elements&, Collection&)) {
  Format elements(from);
  PROA_TRY(elements.open());
  while (!elements.at_end())
    PROA_TRY(read_one(elements, collection));
  return {};
}

Result<void> ziplist_of_list(Reader& from, List& list) {
  return unpack_into<Ziplist>(from, list, packed_item<List>);
}

/// A listpack, or one long element.
Result<void> node_of_list(Reader& from, List& list) {
  constexpr std::uint64_t kPlainNode = 1;
  constexpr std::uint64_t kPackedNode = 2;
  PROA_TRY(const std::uint64_t kind, from.length());
  if (kind == kPlainNode) return plain_item(from, list);
  if (kind != kPackedNode) return damaged("a node of a list has an unknown form");
  return unpack_into<Listpack>(from, list, packed_item<List>);
}

template <class Collection>
Result<Value> unless_empty(Collection collection) {
  if (collection.empty()) return damaged("a collection is empty");
  return Value{std::move(collection)};
}

/// A number, and so many parts.
template <class Collection, class ReadOne>
Result<Value> read_counted(Reader& from, ReadOne read_one) {
  Collection collection;
  PROA_TRY(const std::uint64_t count, from.length());
  for (std::uint64_t i = 0; i < count; ++i)
    PROA_TRY(read_one(from, collection));
  return unless_empty(std::move(collection));
}

template <class Format, class Collection>
Result<Value> read_packed(Reader& from, Result<void> (*read_one)(Elements&, Collection&)) {
  Collection collection;
  PROA_TRY(unpack_into<Format>(from, collection, read_one));
  return unless_empty(std::move(collection));
}

/// The earliest deadline comes first. Each field begins with 0, or with its distance from it + 1.
Result<Value> read_hash_with_deadlines(Reader& from) {
  constexpr std::uint64_t kTimeMax = std::uint64_t{1} << 48;
  PROA_TRY(const std::uint64_t earliest, from.little(8));
  return read_counted<Hash>(from, [&](Reader& reader, Hash& hash) -> Result<void> {
    PROA_TRY(const std::uint64_t distance, reader.length());
    if (distance == 0) return plain_field(reader, hash);
    if (earliest > kTimeMax || distance > kTimeMax) return damaged("a deadline is too late");
    return field_until(reader, hash, static_cast<std::int64_t>(earliest + distance - 1));
  });
}

Result<Value> read_listpack_with_deadlines(Reader& from) {
  PROA_TRY(from.little(8));  // the earliest deadline
  return read_packed<Listpack>(from, packed_field<true>);
}

Result<Value> read_string_value(Reader& from) {
  PROA_TRY(std::string text, from.string(kStringBytesMax));
  return Value{SharedBytes::take(std::move(text))};
}

}  // namespace

Result<Value> read_value(Reader& from, Encoding encoding) {
  switch (encoding) {
    case Encoding::string:
      return read_string_value(from);
    case Encoding::list:
      return read_counted<List>(from, plain_item<List>);
    case Encoding::list_ziplist:
      return read_packed<Ziplist>(from, packed_item<List>);
    case Encoding::list_of_ziplists:
      return read_counted<List>(from, ziplist_of_list);
    case Encoding::list_of_listpacks:
      return read_counted<List>(from, node_of_list);
    case Encoding::set:
      return read_counted<Set>(from, plain_item<Set>);
    case Encoding::set_intset:
      return read_packed<Intset>(from, packed_item<Set>);
    case Encoding::set_listpack:
      return read_packed<Listpack>(from, packed_item<Set>);
    case Encoding::sorted_set:
      return read_counted<SortedSet>(from, member_with_binary_score);
    case Encoding::sorted_set_with_texts:
      return read_counted<SortedSet>(from, member_with_text_score);
    case Encoding::sorted_set_ziplist:
      return read_packed<Ziplist>(from, packed_member);
    case Encoding::sorted_set_listpack:
      return read_packed<Listpack>(from, packed_member);
    case Encoding::hash:
      return read_counted<Hash>(from, plain_field);
    case Encoding::hash_ziplist:
      return read_packed<Ziplist>(from, packed_field<false>);
    case Encoding::hash_listpack:
      return read_packed<Listpack>(from, packed_field<false>);
    case Encoding::hash_with_deadlines:
      return read_hash_with_deadlines(from);
    case Encoding::hash_listpack_with_deadlines:
      return read_listpack_with_deadlines(from);
    case Encoding::valkey_hash_with_deadlines:
      return read_counted<Hash>(from, field_of_valkey);
    case Encoding::stream:
    case Encoding::stream_with_history:
    case Encoding::stream_with_activity:
    case Encoding::stream_with_producers:
    case Encoding::stream_with_released:
      break;
  }
  PROA_TRY(Stream stream, read_stream(from, encoding));
  return Value{std::move(stream)};
}

}  // namespace proa::kv::rdb
