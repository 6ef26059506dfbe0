#include <algorithm>
#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kv/commands/families.hpp"
#include "kv/commands/sorted_set_support.hpp"
#include "kv/floating.hpp"

namespace proa::kv {
namespace {

struct SortOptions {
  bool is_descending = false;
  bool by_bytes = false;     ///< ALPHA
  bool keeps_order = false;  ///< a pattern after BY had no star
  std::int64_t offset = 0;
  std::int64_t count = -1;  ///< negative: all
  std::optional<std::string_view> by = {};
  std::vector<std::string_view> gets = {};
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
    options.by = call.args[at + 1];
    options.keeps_order = options.keeps_order || !options.by->contains('*');
  } else if (left >= 1 && call.is(at, "get")) {
    options.gets.push_back(call.args[at + 1]);
  } else if (left >= 1 && call.is(at, "store") && call.command.has(kWrite)) {
    options.destination = call.args[at + 1];
  } else {
    call.reply.syntax_error();
    return 0;
  }
  return 2;
}

/// The value that a pattern of BY or GET names: `#`, `before*after` or `before*after->field`.
std::optional<std::string_view> value_for_sort(Keyspace& keys, std::string_view pattern,
                                               std::string_view element) {
  if (pattern == "#") return element;
  const std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return std::nullopt;
  const std::string_view rest = pattern.substr(star + 1);
  const std::size_t arrow = rest.find("->");
  const bool names_field = arrow != std::string_view::npos && arrow + 2 < rest.size();
  std::string key(pattern.substr(0, star));
  key.append(element).append(names_field ? rest.substr(0, arrow) : rest);
  const Record* record = keys.find(key);
  if (record == nullptr || record->type() != (names_field ? Type::hash : Type::string)) return {};
  if (!names_field) return record->text();
  const auto field = record->as<Hash>()->find(rest.substr(arrow + 2), keys.now());
  return field ? std::optional(field->value) : std::nullopt;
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
  if (const auto* set = record.as<Set>()) collect(*set, [&](auto one) { return kept.keep(one); });
  if (const auto* set = record.as<SortedSet>()) collect(*set, [](auto one) { return one.member; });
  return items;
}

/// False: a weight is no number.
bool weigh_for_sort(Keyspace& keys, const SortOptions& options, SortItem& item) {
  const auto weight = options.by ? value_for_sort(keys, *options.by, item.element) : item.element;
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

void output_sorted(Call& call, const std::vector<SortItem>& items, const SortOptions& options) {
  List stored;
  if (!options.destination) call.reply.array(items.size() * options.gets.size());
  for (const SortItem& item : items) {
    if (!options.destination && !call.reply.is_wanted()) return;
    for (const std::string_view pattern : options.gets) {
      const auto value = value_for_sort(call.keys, pattern, item.element);
      options.destination ? stored.push_back(value.value_or("")) : call.reply.bulk_or_nil(value);
    }
  }
  if (options.destination)
    store_computed(call, *options.destination, std::move(stored), "sortstore");
}

void sort_elements(Call& call) {
  SortOptions options;
  for (std::size_t at = 2; at < call.args.size();) {
    const std::size_t words = parse_sort_option(call, at, options);
    if (words == 0) return;
    at += words;
  }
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
