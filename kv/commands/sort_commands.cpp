#include <algorithm>
#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kv/commands/computed.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/sorted_set_support.hpp"
#include "kv/floating.hpp"
#include "kv/limits.hpp"

namespace proa::kv {
namespace {

/// Of what GET adds to a stored result. It is part of the level, as kv/limits.hpp is.
constexpr std::uint64_t kSortGetBytesMax = std::uint64_t{256} << 20;
constexpr std::uint64_t kSortGetBytesPerElement = 16;  ///< an empty one also needs time and memory

/// After BY or GET: `#`, `before*after` or `before*after->field`.
class SortPattern {
 public:
  explicit SortPattern(std::string_view text) : is_element_(text == "#") {
    const std::size_t star = text.find('*');
    if (star == std::string_view::npos) return;
    names_key_ = true;
    before_ = text.substr(0, star);
    after_ = text.substr(star + 1);
    const std::size_t arrow = after_.find("->");
    if (arrow == std::string_view::npos || arrow + 2 == after_.size()) return;
    field_ = after_.substr(arrow + 2);
    after_ = after_.substr(0, arrow);
  }

  bool names_key() const { return names_key_; }
  bool is_element() const { return is_element_; }

  std::optional<std::string_view> value_for(Keyspace& keys, std::string_view element) const {
    if (is_element_) return element;
    if (!names_key_ || before_.size() + element.size() + after_.size() > kKeyBytesMax) return {};
    const Record* record = keys.find(std::string{before_}.append(element).append(after_));
    if (record == nullptr || record->type() != (field_.empty() ? Type::string : Type::hash))
      return {};
    if (field_.empty()) return record->text();
    const auto field = record->as<Hash>()->find(field_, keys.now());
    return field ? std::optional(field->value) : std::nullopt;
  }

 private:
  bool is_element_;
  bool names_key_ = false;
  std::string_view before_ = {};
  std::string_view after_ = {};
  std::string_view field_ = {};
};

struct SortOptions {
  bool is_descending = false;
  bool by_bytes = false;     ///< ALPHA
  bool keeps_order = false;  ///< a pattern after BY had no star
  std::int64_t offset = 0;
  std::int64_t count = -1;  ///< negative: all
  std::optional<SortPattern> by = {};
  std::vector<SortPattern> gets = {};
  std::optional<std::string_view> destination = {};
};

/// Returns how many arguments the option at `at` has, or 0 if the error is written.
std::size_t parse_sort_option(const Call& call, std::size_t at, SortOptions& options) {
  const std::size_t left = call.args.size() - at - 1;
  if (call.is(at, "asc") || call.is(at, "desc")) {
    options.is_descending = call.is(at, "desc");
    return 1;
  }
  if (call.is(at, "alpha")) {
    options.by_bytes = true;
    return 1;
  }
  if (left >= 2 && call.is(at, "limit")) {
    const std::optional<std::int64_t> offset = call.integer(at + 1);
    const std::optional<std::int64_t> count = offset ? call.integer(at + 2) : std::nullopt;
    if (!count) return 0;
    options.offset = *offset;
    options.count = *count;
    return 3;
  }
  if (left >= 1 && call.is(at, "by")) {
    options.by.emplace(call.args[at + 1]);
    options.keeps_order = options.keeps_order || !options.by->names_key();
  } else if (left >= 1 && call.is(at, "get")) {
    options.gets.emplace_back(call.args[at + 1]);
  } else if (left >= 1 && call.is(at, "store") && call.command.has(kWrite)) {
    options.destination = call.args[at + 1];
  } else {
    call.reply.syntax_error();
    return 0;
  }
  return 2;
}

struct SortItem {
  std::string_view element = {};
  std::size_t position = 0;  ///< in the collection; it decides if all else is equal
  // What is compared, in this order.
  double number = 0;
  std::optional<std::string_view> bytes = {};
};

/// So many elements of a list, set or sorted set from a position on.
std::vector<SortItem> items_to_sort(const Record& record, std::uint64_t first, std::uint64_t count,
                                    KeptMembers& kept) {
  std::vector<SortItem> items;
  items.reserve(count);
  const auto collect = [&](const auto& collection, auto text_of) {
    for (auto at = collection.at(first); items.size() < count; at.next()) {
      items.push_back({.element = text_of(*at), .position = items.size()});
    }
  };
  if (const auto* list = record.as<List>()) collect(*list, [](auto element) { return element; });
  if (const auto* set = record.as<Set>())
    collect(*set, [&](auto one) { return kept.keep(*set, one); });
  if (const auto* set = record.as<SortedSet>()) collect(*set, [](auto one) { return one.member; });
  return items;
}

/// False: a weight is no number.
bool weigh_for_sort(Keyspace& keys, const SortOptions& options, SortItem& item) {
  const auto weight = options.by ? options.by->value_for(keys, item.element) : item.element;
  item.bytes = options.by_bytes ? weight : item.element;
  if (options.by_bytes || !weight) return true;
  const std::optional<double> number = parse_double(*weight);
  item.number = number.value_or(0);
  return number.has_value();
}

/// Keeps `count` items from the position `first` on.
void sort_items(std::vector<SortItem>& items, bool is_descending, std::uint64_t first,
                std::uint64_t count) {
  const auto is_before = [&](const SortItem& a, const SortItem& b) {
    if (a.number != b.number) return (a.number < b.number) != is_descending;
    const std::strong_ordering order = a.bytes <=> b.bytes;
    return std::is_eq(order) ? a.position < b.position : std::is_lt(order) != is_descending;
  };
  std::ranges::nth_element(items, items.begin() + static_cast<std::ptrdiff_t>(first + count),
                           is_before);
  items.resize(first + count);
  std::ranges::sort(items, is_before);
  items.erase(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(first));
}

std::optional<std::uint64_t> size_to_sort(const Record& record) {
  if (const auto* list = record.as<List>()) return list->size();
  if (const auto* set = record.as<Set>()) return set->size();
  if (const auto* set = record.as<SortedSet>()) return set->size();
  return std::nullopt;
}

/// Nothing: the error is written.
std::optional<std::vector<SortItem>> sorted_items(Call& call, const Record& record,
                                                  const SortOptions& options, KeptMembers& kept) {
  const std::optional<std::uint64_t> size = size_to_sort(record);
  if (!size) {
    call.reply.wrong_type();
    return std::nullopt;
  }
  const auto offset = static_cast<std::uint64_t>(std::max<std::int64_t>(options.offset, 0));
  const std::uint64_t first = std::min(offset, *size);
  const std::uint64_t count = std::min(static_cast<std::uint64_t>(options.count), *size - first);
  if (options.keeps_order) {
    const bool back = options.is_descending && record.type() != Type::set;
    auto items = items_to_sort(record, back ? *size - first - count : first, count, kept);
    if (back) std::ranges::reverse(items);
    return items;
  }
  std::vector<SortItem> items = items_to_sort(record, 0, *size, kept);
  for (SortItem& item : items) {
    if (weigh_for_sort(call.keys, options, item)) continue;
    call.reply.error("ERR One or more scores can't be converted into double");
    return std::nullopt;
  }
  sort_items(items, options.is_descending, first, count);
  return items;
}

/// Repeated elements and patterns may multiply a value. Empty: the result can be stored.
std::string_view error_in_sorted(Keyspace& keys, const std::vector<SortItem>& items,
                                 const std::vector<SortPattern>& gets) {
  constexpr std::string_view kTooLarge = "ERR the result of GET is too large to store";
  if (gets.size() == 1 && gets.front().is_element()) return {};
  std::uint64_t bytes = items.size() * gets.size() * kSortGetBytesPerElement;
  for (const SortItem& item : items) {
    for (const SortPattern& pattern : gets) {
      const std::size_t size = pattern.value_for(keys, item.element).value_or("").size();
      bytes += size;
      if (size > kValueBytesMax || bytes > kSortGetBytesMax) return kTooLarge;
    }
  }
  return {};
}

void store_sorted(Call& call, const std::vector<SortItem>& items, const SortOptions& options) {
  const std::string_view error = error_in_sorted(call.keys, items, options.gets);
  if (!error.empty()) return call.reply.error(error);
  List stored;
  for (const SortItem& item : items) {
    for (const SortPattern& pattern : options.gets)
      stored.push_back(pattern.value_for(call.keys, item.element).value_or(""));
  }
  store_computed(call, *options.destination, std::move(stored), "sortstore");
}

void output_sorted(Call& call, const std::vector<SortItem>& items, const SortOptions& options) {
  if (options.destination) return store_sorted(call, items, options);
  call.reply.array(items.size() * options.gets.size());
  for (const SortItem& item : items) {
    if (!call.reply.is_wanted()) return;
    for (const SortPattern& pattern : options.gets)
      call.reply.bulk_or_nil(pattern.value_for(call.keys, item.element));
  }
}

void sort_elements(Call& call) {
  SortOptions options;
  for (std::size_t at = 2; at < call.args.size();) {
    const std::size_t words = parse_sort_option(call, at, options);
    if (words == 0) return;
    at += words;
  }
  if (!options.destination && !call.reply.is_wanted()) return;
  if (options.gets.empty()) options.gets.emplace_back("#");
  const Record* record = call.keys.find(call.args[1]);
  if (record == nullptr) return output_sorted(call, {}, options);
  // Redis never stores a set in its own order.
  if (options.keeps_order && options.destination && record->type() == Type::set) {
    options.keeps_order = false;
    options.by_bytes = true;
    options.by.reset();
  }
  KeptMembers kept;
  if (const auto items = sorted_items(call, *record, options, kept)) {
    output_sorted(call, *items, options);
  }
}

/// Only the last STORE counts.
void find_sort_destination(Args args, std::vector<std::size_t>& positions) {
  std::size_t found = 0;
  for (std::size_t at = 2; at + 1 < args.size(); ++at) {
    const auto is = [&](std::string_view word) { return equal_ignoring_case(args[at], word); };
    if (is("store")) {
      found = ++at;
    } else if (is("by") || is("get")) {
      ++at;
    }
  }
  if (found != 0) positions.push_back(found);
}

/// The keys that BY and GET name depend on the data.
void find_no_sort_keys(Args, std::vector<std::size_t>&) {}

constexpr auto kSortCommands = std::to_array<Command>({
    {.name = "sort",
     .arity = -2,
     .flags = kWrite | kDenyOom | kCopies | kDangerous,
     .keys = {.first = 1, .last = 1, .step = 1, .find = find_sort_destination},
     .access = "RO access; RO access; OW update",
     .group = Group::generic,
     .since = "1.0.0",
     .syntax = "key:key by-pattern:pattern=BY? limit=LIMIT?(offset:integer count:integer) "
               "get-pattern:pattern=GET?* order?{asc=ASC desc=DESC} sorting=ALPHA? "
               "destination:key=STORE?",
     .summary = "Returns or stores the elements of a list, set or sorted set in order.",
     .run = sort_elements},
    {.name = "sort_ro",
     .arity = -2,
     .flags = kReadOnly | kDangerous,
     .keys = {.first = 1, .last = 1, .step = 1, .find = find_no_sort_keys},
     .access = "RO access; RO access",
     .group = Group::generic,
     .since = "7.0.0",
     .syntax = "key:key by-pattern:pattern=BY? limit=LIMIT?(offset:integer count:integer) "
               "get-pattern:pattern=GET?* order?{asc=ASC desc=DESC} sorting=ALPHA?",
     .summary = "Returns the elements of a list, set or sorted set in order.",
     .run = sort_elements},
});

}  // namespace

std::span<const Command> sort_commands() { return kSortCommands; }

}  // namespace proa::kv
