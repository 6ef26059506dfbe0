#include <array>
#include <optional>
#include <set>
#include <utility>

#include "kv/commands/call.hpp"
#include "kv/commands/collection_scan.hpp"
#include "kv/commands/computed.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/picks.hpp"
#include "kv/data/set_algebra.hpp"

namespace proa::kv {
namespace {

void reply_whole_set(ReplyWriter& reply, const Set& set) {
  reply.set(set.size());
  for (Set::Cursor member = set.at(0); member && reply.is_wanted(); member.next())
    reply.bulk(*member);
}

void sadd(Call& call) {
  Set* set = call.keys.write<Set>(call.args[1]);
  if (set == nullptr) return;
  std::int64_t added = 0;
  for (const std::string_view member : call.args.subspan(2))
    added += set->add(member) ? 1 : 0;
  if (added > 0) call.keys.changed(call.args[1], EventClass::set, "sadd");
  call.reply.integer(added);
}

void srem(Call& call) {
  Set* set = call.keys.write<Set>(call.args[1]);
  if (set == nullptr) return;
  std::int64_t removed = 0;
  for (const std::string_view member : call.args.subspan(2))
    removed += set->erase(member) ? 1 : 0;
  if (removed > 0) call.keys.changed(call.args[1], EventClass::set, "srem");
  call.reply.integer(removed);
}

void smove(Call& call) {
  if (call.keys.peek(call.args[1]) == nullptr) return call.reply.integer(0);
  Set* source = call.keys.write<Set>(call.args[1]);
  Set* target = source == nullptr ? nullptr : call.keys.write<Set>(call.args[2]);
  if (target == nullptr) return;
  const std::string_view member = call.args[3];
  if (source == target) return call.reply.integer(source->contains(member) ? 1 : 0);
  if (!source->erase(member)) return call.reply.integer(0);
  call.keys.changed(call.args[1], EventClass::set, "srem");
  if (target->add(member)) call.keys.changed(call.args[2], EventClass::set, "sadd");
  call.reply.integer(1);
}

void scard(Call& call) {
  if (const Set* set = call.keys.read<Set>(call.args[1])) call.reply.count(set->size());
}

void smembers(Call& call) {
  if (const Set* set = call.keys.read<Set>(call.args[1])) reply_whole_set(call.reply, *set);
}

void sismember(Call& call) {
  if (const Set* set = call.keys.read<Set>(call.args[1]))
    call.reply.integer(set->contains(call.args[2]) ? 1 : 0);
}

void smismember(Call& call) {
  const Set* set = call.keys.read<Set>(call.args[1]);
  if (set == nullptr) return;
  call.reply.array(call.args.size() - 2);
  for (const std::string_view member : call.args.subspan(2))
    call.reply.integer(set->contains(member) ? 1 : 0);
}

void sscan(Call& call) {
  const auto scan = parse_collection_scan<Set>(call);
  if (!scan) return;
  reply_scan_page(call.reply, scan->collection, scan->request, [&](std::string_view member) {
    if (!scan->request.accepts(member)) return 0;
    call.reply.bulk(member);
    return 1;
  });
}

void spop(Call& call) {
  if (call.args.size() > 3) return call.reply.syntax_error();
  const bool has_count = call.args.size() == 3;
  const std::optional<std::uint64_t> count = has_count ? call.not_negative(2) : 1;
  Set* set = count ? call.keys.write<Set>(call.args[1]) : nullptr;
  if (set == nullptr) return;
  if (set->empty() || count == 0U) return has_count ? call.reply.set(0) : call.reply.nil();
  if (has_count && *count >= set->size()) {
    reply_whole_set(call.reply, *set);
    std::exchange(*set, {}).discard(call.keys.garbage());
  } else {
    if (has_count) call.reply.set(*count);
    for (std::uint64_t i = 0; i < *count; ++i) {
      const std::uint64_t rank = call.random.below(set->size());
      if (call.reply.is_wanted()) call.reply.bulk(*set->at(rank));
      set->erase_at(rank);
    }
  }
  call.keys.changed(call.args[1], EventClass::set, "spop");
}

void srandmember(Call& call) {
  if (call.args.size() > 3) return call.reply.syntax_error();
  const bool has_count = call.args.size() == 3;
  const auto count = has_count ? parse_pick_count(call, 2) : 1;
  const Set* set = count ? call.keys.read<Set>(call.args[1]) : nullptr;
  if (set == nullptr) return;
  if (set->empty() && !has_count) return call.reply.nil();
  Picks picks{call.random, set->size(), *count};
  if (has_count) call.reply.array(picks.count());
  for (std::uint64_t i = 0; i < picks.count() && call.reply.is_wanted(); ++i)
    call.reply.bulk(*set->at(picks.next()));
}

/// Those after the first come only once. Nothing: a key has another type, and the reply is written.
std::optional<Sets> read_sets(Call& call, Args keys) {
  Sets sets;
  sets.reserve(keys.size());
  std::set<std::string_view> others;
  for (const std::string_view key : keys) {
    const Set* const set = call.keys.read<Set>(key);
    if (set == nullptr) return std::nullopt;
    if (sets.empty() || others.insert(key).second) sets.push_back(set);
  }
  return sets;
}

void store_combined_set(Call& call, Set (*combine)(const Sets&)) {
  const auto sets = read_sets(call, call.args.subspan(2));
  if (sets) store_computed(call, call.args[1], combine(*sets), call.command.name);
}

void sinterstore(Call& call) { store_combined_set(call, intersection_of); }
void sunionstore(Call& call) { store_combined_set(call, union_of); }
void sdiffstore(Call& call) { store_combined_set(call, difference_of); }

void sunion(Call& call) {
  if (const auto sets = read_sets(call, call.args.subspan(1)))
    reply_whole_set(call.reply, union_of(*sets));
}

void sdiff(Call& call) {
  if (const auto sets = read_sets(call, call.args.subspan(1)))
    reply_whole_set(call.reply, difference_of(*sets));
}

void sinter(Call& call) {
  const auto sets = read_sets(call, call.args.subspan(1));
  if (!sets) return;
  const std::size_t mark = call.reply.mark();
  const std::uint64_t count = visit_common_members(*sets, [&call](std::string_view member) {
    call.reply.bulk(member);
    return call.reply.is_wanted();
  });
  call.reply.before(mark, &ReplyWriter::set, count);
}

void sintercard(Call& call) {
  const auto keys = call.integer_in(1, 1, INT64_MAX, "ERR numkeys should be greater than 0");
  if (!keys) return;
  const auto count = static_cast<std::size_t>(*keys);
  if (count > call.args.size() - 2)
    return call.reply.error("ERR Number of keys can't be greater than number of args");
  std::optional<std::int64_t> limit = 0;
  for (std::size_t at = 2 + count; at < call.args.size(); at += 2) {
    if (!call.is(at, "limit") || at + 1 == call.args.size()) return call.reply.syntax_error();
    limit = call.not_negative(at + 1, "ERR LIMIT can't be negative");
    if (!limit) return;
  }
  const auto sets = read_sets(call, call.args.subspan(2, count));
  if (!sets) return;
  std::int64_t found = 0;
  call.reply.count(visit_common_members(*sets, [&](auto) { return ++found != *limit; }));
}

constexpr std::array kSetCommands = std::to_array<Command>({
    {.name = "sadd",
     .arity = -3,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW insert",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key member*",
     .summary = "Adds members to a set.",
     .run = sadd},
    {.name = "scard",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key",
     .summary = "Counts the members of a set.",
     .run = scard},
    {.name = "sdiff",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kAllKeys,
     .access = "RO access",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key*",
     .summary = "Gets the members that only the first set has.",
     .tips = "nondeterministic_output_order",
     .run = sdiff},
    {.name = "sdiffstore",
     .arity = -3,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = kAllKeys,
     .access = "OW update; RO access",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "destination:key key:key*",
     .summary = "Stores the members that only the first set has.",
     .run = sdiffstore},
    {.name = "sinter",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kAllKeys,
     .access = "RO access",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key*",
     .summary = "Gets the members that all sets have.",
     .tips = "nondeterministic_output_order",
     .run = sinter},
    {.name = "sintercard",
     .arity = -3,
     .flags = kReadOnly,
     .keys = {.count_at = 1},
     .access = "RO access",
     .group = Group::set,
     .since = "7.0.0",
     .syntax = "numkeys:integer key:key* limit:integer=LIMIT?",
     .summary = "Counts the members that all sets have.",
     .run = sintercard},
    {.name = "sinterstore",
     .arity = -3,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = kAllKeys,
     .access = "OW update; RO access",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "destination:key key:key*",
     .summary = "Stores the members that all sets have.",
     .run = sinterstore},
    {.name = "sismember",
     .arity = 3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key member",
     .summary = "Tells whether a set has a member.",
     .run = sismember},
    {.name = "smembers",
     .arity = 2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key",
     .summary = "Gets all members of a set.",
     .tips = "nondeterministic_output_order",
     .run = smembers},
    {.name = "smismember",
     .arity = -3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::set,
     .since = "6.2.0",
     .syntax = "key:key member*",
     .summary = "Tells which of some members a set has.",
     .run = smismember},
    {.name = "smove",
     .arity = 4,
     .flags = kWrite | kFast,
     .keys = kTwoKeys,
     .access = "RW access delete; RW insert",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "source:key destination:key member",
     .summary = "Moves a member to another set.",
     .run = smove},
    {.name = "spop",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access delete",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key count:integer?",
     .summary = "Takes random members from a set.",
     .tips = "nondeterministic_output",
     .run = spop},
    {.name = "srandmember",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key count:integer?",
     .summary = "Gets random members of a set.",
     .tips = "nondeterministic_output",
     .run = srandmember},
    {.name = "srem",
     .arity = -3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key member*",
     .summary = "Removes members from a set.",
     .run = srem},
    {.name = "sscan",
     .arity = -3,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::set,
     .since = "2.8.0",
     .syntax = "key:key cursor:integer pattern:pattern=MATCH? count:integer=COUNT?",
     .summary = "Walks through a set in steps.",
     .tips = "nondeterministic_output",
     .run = sscan},
    {.name = "sunion",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kAllKeys,
     .access = "RO access",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "key:key*",
     .summary = "Gets the members that any of the sets has.",
     .tips = "nondeterministic_output_order",
     .run = sunion},
    {.name = "sunionstore",
     .arity = -3,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = kAllKeys,
     .access = "OW update; RO access",
     .group = Group::set,
     .since = "1.0.0",
     .syntax = "destination:key key:key*",
     .summary = "Stores the members that any of the sets has.",
     .run = sunionstore},
});

}  // namespace

std::span<const Command> set_commands() { return kSetCommands; }

}  // namespace proa::kv
