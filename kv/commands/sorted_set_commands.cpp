#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "kv/commands/collection_scan.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/multi_pop.hpp"
#include "kv/commands/picks.hpp"
#include "kv/commands/sorted_set_support.hpp"
#include "kv/floating.hpp"

namespace proa::kv {
namespace {

bool take_zadd_option(const Call& call, std::size_t at, AddOptions& options) {
  if (call.is(at, "nx")) return options.only_new = true;
  if (call.is(at, "xx")) return options.only_existing = true;
  if (call.is(at, "gt")) return options.only_greater = true;
  if (call.is(at, "lt")) return options.only_less = true;
  if (call.is(at, "ch")) return options.counts_changes = true;
  if (call.is(at, "incr")) return options.increments = true;
  return false;
}

/// Empty: there is none.
std::string_view error_in_zadd(const AddOptions& options, std::size_t words) {
  if (words == 0 || words % 2 != 0) return "ERR syntax error";
  if (options.only_new && options.only_existing) {
    return "ERR XX and NX options at the same time are not compatible";
  }
  if (int{options.only_new} + int{options.only_greater} + int{options.only_less} > 1) {
    return "ERR GT, LT, and/or NX options at the same time are not compatible";
  }
  if (options.increments && words > 2) {
    return "ERR INCR option supports a single increment-element pair";
  }
  return {};
}

void add_scored_members(Call& call, AddOptions options) {
  std::size_t first = 2;
  while (take_zadd_option(call, first, options))
    ++first;
  const std::string_view error = error_in_zadd(options, call.args.size() - first);
  if (!error.empty()) return call.reply.error(error);
  for (std::size_t at = first; at < call.args.size(); at += 2) {
    if (!call.number(at)) return;
  }
  auto* set = call.keys.write<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  MemberAdder adder(call, *set, options);
  for (std::size_t at = first; at < call.args.size(); at += 2) {
    adder.add(call.args[at + 1], *parse_double(call.args[at]));
  }
  adder.finish();
}

void zadd(Call& call) { add_scored_members(call, {}); }
void zincrby(Call& call) { add_scored_members(call, {.increments = true}); }

void zrem(Call& call) {
  auto* set = call.keys.write<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  const std::uint64_t size = set->size();
  for (const std::string_view member : call.args.subspan(2))
    set->erase(member);
  call.reply.count(size - set->size());
  if (set->size() < size) call.keys.changed(call.args[1], EventClass::sorted_set, "zrem");
}

void zcard(Call& call) {
  if (const auto* set = call.keys.read<SortedSet>(call.args[1])) call.reply.count(set->size());
}

void write_score_of(ReplyWriter& reply, const SortedSet& set, std::string_view member) {
  const std::optional<double> score = set.score_of(member);
  score ? reply.number(*score) : reply.nil();
}

void zscore(Call& call) {
  const auto* set = call.keys.read<SortedSet>(call.args[1]);
  if (set != nullptr) write_score_of(call.reply, *set, call.args[2]);
}

void zmscore(Call& call) {
  const auto* set = call.keys.read<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  call.reply.array(call.args.size() - 2);
  for (const std::string_view name : call.args.subspan(2))
    write_score_of(call.reply, *set, name);
}

void reply_member_rank(Call& call, bool is_reversed) {
  if (call.args.size() > 4) return call.wrong_arity();
  const bool with_score = call.args.size() == 4;
  if (with_score && !call.is(3, "withscore")) return call.reply.syntax_error();
  const auto* set = call.keys.read<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  const std::optional<double> score = set->score_of(call.args[2]);
  if (!score) return with_score ? call.reply.nil_array() : call.reply.nil();
  const std::uint64_t rank = set->lower_bound(*score, call.args[2]).rank();
  if (with_score) call.reply.array(2);
  call.reply.count(is_reversed ? set->size() - 1 - rank : rank);
  if (with_score) call.reply.number(*score);
}

void zrank(Call& call) { reply_member_rank(call, false); }
void zrevrank(Call& call) { reply_member_rank(call, true); }

/// The lowest elements, or the highest ones from the end.
RankRange outer_ranks(const SortedSet& set, std::uint64_t count, bool highest) {
  return RankRange::of(set, 0, std::min(count, set.size()), highest);
}

void erase_popped(Call& call, std::string_view key, SortedSet& set, const RankRange& range) {
  if (range.count == 0) return;
  set.erase(range.first, range.count, call.keys.garbage());
  call.keys.changed(key, EventClass::sorted_set, range.is_reversed ? "zpopmax" : "zpopmin");
}

void pop_scored_members(Call& call, bool highest) {
  if (call.args.size() > 3) return call.reply.syntax_error();
  const bool has_count = call.args.size() == 3;
  const std::optional<std::int64_t> count = has_count ? call.not_negative(2) : 1;
  if (!count) return;
  auto* set = call.keys.write<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  const RankRange range = outer_ranks(*set, static_cast<std::uint64_t>(*count), highest);
  write_range(call.reply, *set, range, has_count ? scores_if(true, call.reply) : Scores::flat);
  erase_popped(call, call.args[1], *set, range);
}

void zpopmin(Call& call) { pop_scored_members(call, false); }
void zpopmax(Call& call) { pop_scored_members(call, true); }

/// Pops from the first key that exists. False: none does, and no reply is written.
bool pop_from_first_sorted_set(Call& call, const MultiPop& pop, Scores scores) {
  for (const std::string_view key : pop.keys) {
    const auto* found = call.keys.read<SortedSet>(key);
    if (found != nullptr && found->empty()) continue;
    auto* set = found == nullptr ? nullptr : call.keys.write<SortedSet>(key);
    if (set == nullptr) return true;
    const RankRange range = outer_ranks(*set, pop.count, !pop.from_front);
    call.reply.array(scores == Scores::flat ? 3 : 2);
    call.reply.bulk(key);
    if (scores == Scores::flat) {
      write_element(call.reply, *set->at(range.first), scores);
    } else {
      write_range(call.reply, *set, range, scores);
    }
    erase_popped(call, key, *set, range);
    return true;
  }
  return false;
}

void pop_scored_or_wait(Call& call, const MultiPop& pop, std::size_t timeout_at, Scores scores) {
  const std::optional<std::chrono::milliseconds> timeout = call.timeout_in_seconds(timeout_at);
  if (!timeout || pop_from_first_sorted_set(call, pop, scores)) return;
  call.wait(*timeout, pop.keys);
  call.reply.nil_array();
}

void pop_one_scored_or_wait(Call& call, bool lowest) {
  const std::size_t last = call.args.size() - 1;
  pop_scored_or_wait(call, {.keys = call.args.subspan(1, last - 1), .from_front = lowest}, last,
                     Scores::flat);
}

void bzpopmin(Call& call) { pop_one_scored_or_wait(call, true); }
void bzpopmax(Call& call) { pop_one_scored_or_wait(call, false); }

void zmpop(Call& call) {
  const std::optional<MultiPop> pop = parse_multi_pop(call, 1, "min", "max");
  if (pop && !pop_from_first_sorted_set(call, *pop, Scores::paired)) call.reply.nil_array();
}

void bzmpop(Call& call) {
  const std::optional<MultiPop> pop = parse_multi_pop(call, 2, "min", "max");
  if (pop) pop_scored_or_wait(call, *pop, 1, Scores::paired);
}

void one_random_scored_member(Call& call) {
  const auto* set = call.keys.read<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  if (set->empty()) return call.reply.nil();
  call.reply.bulk((*set->at(call.random.below(set->size()))).member);
}

void zrandmember(Call& call) {
  if (call.args.size() == 2) return one_random_scored_member(call);
  const std::optional<std::int64_t> count = parse_pick_count(call, 2);
  if (!count) return;
  const bool with_scores = call.is(3, "withscores");
  if (call.args.size() > (with_scores ? 4U : 3U)) return call.reply.syntax_error();
  if (with_scores && *count > INT64_MAX / 2) return call.reply.error("ERR value is out of range");
  const auto* set = call.keys.read<SortedSet>(call.args[1]);
  if (set == nullptr) return;
  if (set->empty()) return call.reply.array(0);
  const Scores scores = scores_if(with_scores, call.reply);
  Picks picks(call.random, set->size(), *count);
  begin_elements(call.reply, picks.count(), scores);
  // Redis lists a whole set from its end.
  for (std::uint64_t i = 0; i < picks.count() && call.reply.is_wanted(); ++i) {
    write_element(call.reply, *set->at(set->size() - 1 - picks.next()), scores);
  }
}

void zscan(Call& call) {
  const auto scan = parse_collection_scan<SortedSet>(call);
  if (!scan) return;
  const Dictionary::Page page = scan->collection.scan(scan->request.cursor, scan->request.count);
  begin_scan_reply(call.reply, page.next_cursor);
  const std::size_t mark = call.reply.mark();
  std::uint64_t written = 0;
  for (std::uint64_t i = 0; i < page.count && call.reply.is_wanted(); ++i) {
    const SortedSet::Element element = scan->collection.scanned(page.first + i);
    if (!scan->request.accepts(element.member)) continue;
    call.reply.bulk(element.member);
    call.reply.bulk(text_of_double(element.score));
    written += 2;
  }
  call.reply.before(mark, &ReplyWriter::array, written);
}

constexpr auto kSortedSetCommands = std::to_array<Command>({
    {.name = "zadd",
     .arity = -4,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW update",
     .group = Group::sorted_set,
     .since = "1.2.0",
     .syntax = "key:key condition?{nx=NX xx=XX} comparison?{gt=GT lt=LT} change=CH? "
               "increment=INCR? data*(score:double member)",
     .summary = "Adds members to a sorted set, or sets their scores.",
     .run = zadd},
    {.name = "zincrby",
     .arity = 4,
     .flags = kWrite | kDenyOom | kFast,
     .keys = kOneKey,
     .access = "RW access update",
     .group = Group::sorted_set,
     .since = "1.2.0",
     .syntax = "key:key increment:integer member",
     .summary = "Adds a number to the score of a member.",
     .run = zincrby},
    {.name = "zrem",
     .arity = -3,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::sorted_set,
     .since = "1.2.0",
     .syntax = "key:key member*",
     .summary = "Removes members from a sorted set.",
     .run = zrem},
    {.name = "zcard",
     .arity = 2,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO",
     .group = Group::sorted_set,
     .since = "1.2.0",
     .syntax = "key:key",
     .summary = "Returns the number of members of a sorted set.",
     .run = zcard},
    {.name = "zscore",
     .arity = 3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "1.2.0",
     .syntax = "key:key member",
     .summary = "Returns the score of a member.",
     .run = zscore},
    {.name = "zmscore",
     .arity = -3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "6.2.0",
     .syntax = "key:key member*",
     .summary = "Returns the scores of members.",
     .run = zmscore},
    {.name = "zrank",
     .arity = -3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "2.0.0",
     .syntax = "key:key member withscore=WITHSCORE?",
     .summary = "Returns the position of a member, from the lowest score.",
     .run = zrank},
    {.name = "zrevrank",
     .arity = -3,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "2.0.0",
     .syntax = "key:key member withscore=WITHSCORE?",
     .summary = "Returns the position of a member, from the highest score.",
     .run = zrevrank},
    {.name = "zpopmin",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access delete",
     .group = Group::sorted_set,
     .since = "5.0.0",
     .syntax = "key:key count:integer?",
     .summary = "Removes and returns the members with the lowest scores.",
     .run = zpopmin},
    {.name = "zpopmax",
     .arity = -2,
     .flags = kWrite | kFast,
     .keys = kOneKey,
     .access = "RW access delete",
     .group = Group::sorted_set,
     .since = "5.0.0",
     .syntax = "key:key count:integer?",
     .summary = "Removes and returns the members with the highest scores.",
     .run = zpopmax},
    {.name = "bzpopmin",
     .arity = -3,
     .flags = kWrite | kBlocking | kFast,
     .keys = {1, -2, 1},
     .access = "RW access delete",
     .group = Group::sorted_set,
     .since = "5.0.0",
     .syntax = "key:key* timeout:double",
     .summary = "Pops the member with the lowest score, or waits for one.",
     .run = bzpopmin},
    {.name = "bzpopmax",
     .arity = -3,
     .flags = kWrite | kBlocking | kFast,
     .keys = {1, -2, 1},
     .access = "RW access delete",
     .group = Group::sorted_set,
     .since = "5.0.0",
     .syntax = "key:key* timeout:double",
     .summary = "Pops the member with the highest score, or waits for one.",
     .run = bzpopmax},
    {.name = "zmpop",
     .arity = -4,
     .flags = kWrite,
     .keys = {.count_at = 1},
     .access = "RW access delete",
     .group = Group::sorted_set,
     .since = "7.0.0",
     .syntax = "numkeys:integer key:key* where{min=MIN max=MAX} count:integer=COUNT?",
     .summary = "Pops members from the first sorted set that exists.",
     .run = zmpop},
    {.name = "bzmpop",
     .arity = -5,
     .flags = kWrite | kBlocking,
     .keys = {.count_at = 2},
     .access = "RW access delete",
     .group = Group::sorted_set,
     .since = "7.0.0",
     .syntax =
         "timeout:double numkeys:integer key:key* where{min=MIN max=MAX} count:integer=COUNT?",
     .summary = "Pops members from the first sorted set that exists, or waits for one.",
     .run = bzmpop},
    {.name = "zrandmember",
     .arity = -2,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "6.2.0",
     .syntax = "key:key options?(count:integer withscores=WITHSCORES?)",
     .summary = "Returns random members of a sorted set.",
     .tips = "nondeterministic_output",
     .run = zrandmember},
    {.name = "zscan",
     .arity = -3,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "2.8.0",
     .syntax = "key:key cursor:integer pattern:pattern=MATCH? count:integer=COUNT?",
     .summary = "Lists the members and scores of a sorted set in steps.",
     .tips = "nondeterministic_output",
     .run = zscan},
});

}  // namespace

std::span<const Command> sorted_set_commands() { return kSortedSetCommands; }

}  // namespace proa::kv
