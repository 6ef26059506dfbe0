#include <bit>
#include <variant>

#include "kv/rdb/streams.hpp"
#include "kv/rdb/values.hpp"

namespace proa::kv::rdb {
namespace {

bool has_later_deadline(const Hash& hash, UnixTime now) {
  return hash.has_deadline_between(now, Hash::kDeadlineMax);
}

struct ValueWriter {
  Writer& into;
  UnixTime now = {};

  void operator()(const SharedBytes& text) const { into.string(text_of(text)); }

  /// A list or a set.
  template <class Collection>
  void operator()(const Collection& collection) const {
    into.length(collection.size());
    for (auto element = collection.at(0); element; element.next())
      into.string(*element);
  }

  void operator()(const SortedSet& set) const {
    into.length(set.size());
    for (auto element = set.at(0); element; element.next()) {
      into.string((*element).member);
      into.little(std::bit_cast<std::uint64_t>((*element).score), 8);
    }
  }

  void operator()(const Hash& hash) const {
    const bool has_deadlines = has_later_deadline(hash, now);
    const std::int64_t earliest = hash.first_deadline().milliseconds;
    if (has_deadlines) into.little(static_cast<std::uint64_t>(earliest), 8);
    into.length(hash.size(now));
    hash.for_each(now, [&](const Hash::Field& field) {
      const auto distance = static_cast<std::uint64_t>(field.deadline.milliseconds - earliest);
      if (has_deadlines) into.length(field.has_deadline() ? distance + 1 : 0);
      into.string(field.name);
      into.string(field.value);
      return true;
    });
  }

  void operator()(const Stream& stream) const { write_stream(into, stream); }
};

}  // namespace

Encoding encoding_for(const Value& value, UnixTime now) {
  if (const auto* stream = std::get_if<Stream>(&value)) return encoding_of_stream(*stream);
  if (const auto* hash = std::get_if<Hash>(&value))
    return has_later_deadline(*hash, now) ? Encoding::hash_with_deadlines : Encoding::hash;
  if (std::holds_alternative<SortedSet>(value)) return Encoding::sorted_set;
  if (std::holds_alternative<Set>(value)) return Encoding::set;
  return std::holds_alternative<List>(value) ? Encoding::list : Encoding::string;
}

void write_value(Writer& into, const Value& value, UnixTime now) {
  std::visit(ValueWriter{into, now}, value);
}

}  // namespace proa::kv::rdb
