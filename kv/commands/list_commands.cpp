#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/list_pops.hpp"
#include "kv/commands/numbers.hpp"

namespace proa::kv {
namespace {

std::optional<std::uint64_t> list_rank(const List& list, std::int64_t index) {
  const std::uint64_t rank = static_cast<std::uint64_t>(index) + (index < 0 ? list.size() : 0);
  return rank < list.size() ? std::optional{rank} : std::nullopt;
}

void push_arguments(Call& call, ListEnd end, bool creates) {
  List* list = call.keys.write<List>(call.args[1]);
  if (list == nullptr) return;
  if (list->empty() && !creates) return call.reply.integer(0);
  for (const std::string_view element : call.args.subspan(2))
    list->insert(end == ListEnd::left ? 0 : list->size(), element);
  call.keys.changed(call.args[1], EventClass::list, end == ListEnd::left ? "lpush" : "rpush");
  call.reply.count(list->size());
}

void lpush(Call& call) { push_arguments(call, ListEnd::left, true); }
void rpush(Call& call) { push_arguments(call, ListEnd::right, true); }
void lpushx(Call& call) { push_arguments(call, ListEnd::left, false); }
void rpushx(Call& call) { push_arguments(call, ListEnd::right, false); }

void llen(Call& call) {
  if (const List* list = call.keys.read<List>(call.args[1])) call.reply.count(list->size());
}

void lindex(Call& call) {
  const List* list = call.keys.read<List>(call.args[1]);
  if (list == nullptr) return;
  if (list->empty()) return call.reply.nil();
  const auto index = call.integer(2);
  if (!index) return;
  const auto rank = list_rank(*list, *index);
  rank ? call.reply.bulk((*list)[*rank]) : call.reply.nil();
}

void lset(Call& call) {
  List* list = call.keys.write<List>(call.args[1]);
  if (list == nullptr) return;
  if (list->empty()) return call.reply.error("ERR no such key");
  const auto index = call.integer(2);
  if (!index) return;
  const auto rank = list_rank(*list, *index);
  if (!rank) return call.reply.error("ERR index out of range");
  list->replace(*rank, call.args[3]);
  call.keys.changed(call.args[1], EventClass::list, "lset");
  call.reply.ok();
}

void linsert(Call& call) {
  const bool is_after = call.is(2, "after");
  if (!is_after && !call.is(2, "before")) return call.reply.syntax_error();
  List* list = call.keys.write<List>(call.args[1]);
  if (list == nullptr) return;
  if (list->empty()) return call.reply.integer(0);
  List::Cursor pivot = list->at(0);
  while (pivot && *pivot != call.args[3])
    pivot.next();
  if (!pivot) return call.reply.integer(-1);
  list->insert(pivot.rank() + (is_after ? 1 : 0), call.args[4]);
  call.keys.changed(call.args[1], EventClass::list, "linsert");
  call.reply.count(list->size());
}

void lrange(Call& call) {
  const auto start = call.integer(2);
  const auto stop = start ? call.integer(3) : std::nullopt;
  const List* list = stop ? call.keys.read<List>(call.args[1]) : nullptr;
  if (list == nullptr) return;
  const auto range = IndexRange::of(list->size(), *start, *stop);
  call.reply.array(range.count);
  List::Cursor element = list->at(range.first);
  for (std::uint64_t i = 0; i < range.count && call.reply.is_wanted(); ++i, element.next())
    call.reply.bulk(*element);
}

void ltrim(Call& call) {
  const auto start = call.integer(2);
  const auto stop = start ? call.integer(3) : std::nullopt;
  List* list = stop ? call.keys.write<List>(call.args[1]) : nullptr;
  if (list == nullptr) return;
  if (list->empty()) return call.reply.ok();
  const auto kept = IndexRange::of(list->size(), *start, *stop);
  const std::uint64_t end = kept.first + kept.count;
  list->erase(end, list->size() - end, call.keys.garbage());
  list->erase(0, kept.first, call.keys.garbage());
  call.keys.changed(call.args[1], EventClass::list, "ltrim");
  call.reply.ok();
}

void lrem(Call& call) {
  const auto count = call.integer_in(2, -INT64_MAX, INT64_MAX);
  List* list = count ? call.keys.write<List>(call.args[1]) : nullptr;
  if (list == nullptr) return;
  const bool goes_back = *count < 0;
  const std::int64_t removed_max = *count == 0 ? INT64_MAX : std::abs(*count);
  std::int64_t removed = 0;
  List::Cursor element = list->at(goes_back && !list->empty() ? list->size() - 1 : 0);
  while (element && removed < removed_max) {
    const bool is_equal = *element == call.args[3];
    if (is_equal) {
      list->erase(element.rank());
      element = list->at(element.rank());
      ++removed;
    }
    if (goes_back) element.previous();
    if (!goes_back && !is_equal) element.next();
  }
  if (removed > 0) call.keys.changed(call.args[1], EventClass::list, "lrem");
  call.reply.integer(removed);
}

struct ListSearch {
  std::int64_t rank = 1;
  std::optional<std::int64_t> count = {};  ///< 0: all
  std::int64_t length_max = 0;             ///< 0: the whole list
};

std::optional<ListSearch> parse_list_search(const Call& call) {
  ListSearch search;
  for (std::size_t at = 3; at < call.args.size(); at += 2) {
    const bool has_value = at + 1 < call.args.size();
    std::optional<std::int64_t> value;
    if (has_value && call.is(at, "rank")) {
      value = call.integer_in(at + 1, -INT64_MAX, INT64_MAX);
      search.rank = value.value_or(1);
    } else if (has_value && call.is(at, "count")) {
      value = search.count = call.not_negative(at + 1, "ERR COUNT can't be negative");
    } else if (has_value && call.is(at, "maxlen")) {
      value = call.not_negative(at + 1, "ERR MAXLEN can't be negative");
      search.length_max = value.value_or(0);
    } else {
      call.reply.syntax_error();
    }
    if (search.rank == 0) {
      call.reply.error(
          "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or "
          "use negative to start from the end of the list");
    }
    if (!value || search.rank == 0) return std::nullopt;
  }
  return search;
}

void lpos(Call& call) {
  const auto search = parse_list_search(call);
  const List* list = search ? call.keys.read<List>(call.args[1]) : nullptr;
  if (list == nullptr) return;
  const bool goes_back = search->rank < 0;
  const std::int64_t found_max = search->count == 0 ? INT64_MAX : search->count.value_or(1);
  std::int64_t steps_left = search->length_max == 0 ? INT64_MAX : search->length_max;
  std::int64_t to_skip = std::abs(search->rank) - 1;
  std::int64_t found = 0;
  const std::size_t mark = call.reply.mark();
  List::Cursor element = list->at(goes_back && !list->empty() ? list->size() - 1 : 0);
  for (; element && steps_left > 0 && found < found_max; --steps_left) {
    if (*element == call.args[2] && to_skip-- <= 0) {
      call.reply.count(element.rank());
      ++found;
    }
    goes_back ? element.previous() : element.next();
  }
  if (search->count)
    return call.reply.before(mark, &ReplyWriter::array, static_cast<std::uint64_t>(found));
  if (found == 0) call.reply.nil();
}

constexpr std::array kListCommands = std::to_array<Command>({
    {.name = "blmove",
     .arity = 6,
     .flags = kWrite | kDenyOom | kBlocking,
     .keys = kTwoKeys,
     .access = "RW access delete; RW insert",
     .group = Group::list,
     .since = "6.2.0",
     .syntax = "source:key destination:key wherefrom{left=LEFT right=RIGHT} whereto{left=LEFT "
               "right=RIGHT} timeout:double",
     .summary = "Moves an element to another list, or waits for one.",
     .run = blmove},
    {.name = "blmpop",
     .arity = -5,
     .flags = kWrite | kBlocking,
     .keys = {.count_at = 2},
     .access = "RW access delete",
     .group = Group::list,
     .since = "7.0.0",
     .syntax = "timeout:double numkeys:integer key:key* where{left=LEFT right=RIGHT} "
               "count:integer=COUNT?",
     .summary = "Takes elements from the first list that has some, or waits.",
     .run = blmpop},
    {.name = "blpop",
     .arity = -3,
     .flags = kWrite | kBlocking,
     .keys = {1, -2, 1},
     .access = "RW access delete",
     .group = Group::list,
     .since = "2.0.0",
     .syntax = "key:key* timeout:double",
     .summary = "Takes the first element of a list, or waits for one.",
     .run = blpop},
    {.name = "brpop",
     .arity = -3,
     .flags = kWrite | kBlocking,
     .keys = {1, -2, 1},
     .access = "RW access delete",
     .group = Group::list,
     .since = "2.0.0",
     .syntax = "key:key* timeout:double",
     .summary = "Takes the last element of a list, or waits for one.",
     .run = brpop},
    {.name = "brpoplpush",
     .arity = 4,
     .flags = kWrite | kDenyOom | kBlocking,
     .keys = kTwoKeys,
     .access = "RW access delete; RW insert",
     .group = Group::list,
     .since = "2.2.0",
     .syntax = "source:key destination:key timeout:double",
     .summary = "Moves the last element to the front of a list, or waits for one.",
     .run = brpoplpush},
    {.name = "lindex",
     .arity = 3,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key index:integer",
     .summary = "Gets the element at an index.",
     .run = lindex},
    {.name = "linsert",
     .arity = 5,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::list,
     .since = "2.2.0",
     .syntax = "key:key where{before=BEFORE after=AFTER} pivot element",
     .summary = "Inserts an element beside another one.",
     .run = linsert},
    {.name = "llen",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key",
     .summary = "Counts the elements of a list.",
     .run = llen},
    {.name = "lmove",
     .arity = 5,
     .flags = kWrite | kDenyOom,
     .keys = kTwoKeys,
     .access = "RW access delete; RW insert",
     .group = Group::list,
     .since = "6.2.0",
     .syntax = "source:key destination:key wherefrom{left=LEFT right=RIGHT} whereto{left=LEFT "
               "right=RIGHT}",
     .summary = "Moves an element to another list.",
     .run = lmove},
    {.name = "lmpop",
     .arity = -4,
     .flags = kWrite,
     .keys = {.count_at = 1},
     .access = "RW access delete",
     .group = Group::list,
     .since = "7.0.0",
     .syntax = "numkeys:integer key:key* where{left=LEFT right=RIGHT} count:integer=COUNT?",
     .summary = "Takes elements from the first list that has some.",
     .run = lmpop},
    {.name = "lpop",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access delete",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key count:integer?",
     .summary = "Takes elements from the front of a list.",
     .run = lpop},
    {.name = "lpos",
     .arity = -3,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::list,
     .since = "6.0.6",
     .syntax = "key:key element rank:integer=RANK? num-matches:integer=COUNT? len:integer=MAXLEN?",
     .summary = "Finds the indexes of an element.",
     .run = lpos},
    {.name = "lpush",
     .arity = -3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key element*",
     .summary = "Adds elements at the front of a list.",
     .run = lpush},
    {.name = "lpushx",
     .arity = -3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::list,
     .since = "2.2.0",
     .syntax = "key:key element*",
     .summary = "Adds elements at the front of a list that exists.",
     .run = lpushx},
    {.name = "lrange",
     .arity = 4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key start:integer stop:integer",
     .summary = "Gets the elements between two indexes.",
     .run = lrange},
    {.name = "lrem",
     .arity = 4,
     .flags = kWrite,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key count:integer element",
     .summary = "Removes elements with a given value.",
     .run = lrem},
    {.name = "lset",
     .arity = 4,
     .flags = kWrite | kDenyOom,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key index:integer element",
     .summary = "Replaces the element at an index.",
     .run = lset},
    {.name = "ltrim",
     .arity = 4,
     .flags = kWrite,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key start:integer stop:integer",
     .summary = "Keeps only the elements between two indexes.",
     .run = ltrim},
    {.name = "rpop",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access delete",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key count:integer?",
     .summary = "Takes elements from the end of a list.",
     .run = rpop},
    {.name = "rpoplpush",
     .arity = 3,
     .flags = kWrite | kDenyOom,
     .keys = kTwoKeys,
     .access = "RW access delete; RW insert",
     .group = Group::list,
     .since = "1.2.0",
     .syntax = "source:key destination:key",
     .summary = "Moves the last element to the front of a list.",
     .run = rpoplpush},
    {.name = "rpush",
     .arity = -3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::list,
     .since = "1.0.0",
     .syntax = "key:key element*",
     .summary = "Adds elements at the end of a list.",
     .run = rpush},
    {.name = "rpushx",
     .arity = -3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::list,
     .since = "2.2.0",
     .syntax = "key:key element*",
     .summary = "Adds elements at the end of a list that exists.",
     .run = rpushx},
});

}  // namespace

std::span<const Command> list_commands() { return kListCommands; }

}  // namespace proa::kv
