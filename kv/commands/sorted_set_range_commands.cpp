#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <variant>

#include "kv/commands/computed.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/numbers.hpp"
#include "kv/commands/sorted_set_support.hpp"
#include "kv/floating.hpp"

namespace proa::kv {
namespace {

enum class RangeBy : std::uint8_t { rank, score, member };

struct ScoreBound {
  double score = 0;
  bool is_open = false;
};

struct MemberBound {
  int infinity = 0;  ///< -1: before all members; 1: after all
  std::string_view member = {};
  bool is_open = false;

  bool admits_above(std::string_view other) const {
    return infinity != 0 ? infinity < 0 : is_open ? other > member : other >= member;
  }
  bool admits_below(std::string_view other) const {
    return infinity != 0 ? infinity > 0 : is_open ? other < member : other <= member;
  }
};

template <class Bound>
struct RangeBounds {
  Bound min = {};
  Bound max = {};
};
using AnyRangeBounds =
    std::variant<RangeBounds<std::int64_t>, RangeBounds<ScoreBound>, RangeBounds<MemberBound>>;

struct RangeQuery {
  RangeBy by = RangeBy::rank;
  bool is_reversed = false;
  bool with_scores = false;
  std::int64_t offset = 0;
  std::int64_t count = -1;  ///< negative: all
};

/// Unlike a score, it may be empty or begin with spaces.
std::optional<ScoreBound> parse_score_bound(std::string_view text) {
  const bool is_open = text.starts_with('(');
  text.remove_prefix(is_open ? 1 : 0);
  if (text.empty()) return ScoreBound{0, is_open};
  return parse_double(without_leading_space(text)).transform([&](double score) {
    return ScoreBound{score, is_open};
  });
}

std::optional<MemberBound> parse_member_bound(std::string_view text) {
  if (text == "-") return MemberBound{.infinity = -1};
  if (text == "+") return MemberBound{.infinity = 1};
  if (!text.starts_with('(') && !text.starts_with('[')) return std::nullopt;
  return MemberBound{.member = text.substr(1), .is_open = text.starts_with('(')};
}

/// Reads the arguments `at` and `at + 1`. Nothing: the error is written.
std::optional<AnyRangeBounds> parse_range_bounds(const Call& call, std::size_t at,
                                                 const RangeQuery& query) {
  const std::string_view min = call.args[query.is_reversed ? at + 1 : at];
  const std::string_view max = call.args[query.is_reversed ? at : at + 1];
  const auto both = [&]<class Bound>(std::optional<Bound> low, std::optional<Bound> high,
                                     std::string_view error) -> std::optional<AnyRangeBounds> {
    if (low && high) return RangeBounds<Bound>{*low, *high};
    call.reply.error(error);
    return std::nullopt;
  };
  if (query.by == RangeBy::score) {
    return both(parse_score_bound(min), parse_score_bound(max), "ERR min or max is not a float");
  }
  if (query.by == RangeBy::member) {
    return both(parse_member_bound(min), parse_member_bound(max),
                "ERR min or max not valid string range item");
  }
  const std::optional<std::int64_t> start = call.integer(at);
  const std::optional<std::int64_t> stop = start ? call.integer(at + 1) : std::nullopt;
  if (!stop) return std::nullopt;
  return RangeBounds<std::int64_t>{*start, *stop};
}

/// The position after the offset of the query, or `end`.
std::uint64_t after_range_offset(std::uint64_t start, std::uint64_t end, const RangeQuery& query) {
  // A negative offset becomes huge and so selects nothing, as in Redis.
  return start + std::min(static_cast<std::uint64_t>(query.offset), end - start);
}

RankRange limited_range(const SortedSet& set, std::uint64_t start, std::uint64_t end,
                        const RangeQuery& query) {
  const std::uint64_t count = std::min(static_cast<std::uint64_t>(query.count), end - start);
  return RankRange::of(set, start, count, query.is_reversed);
}

RankRange ranks_in(const SortedSet& set, const RangeBounds<std::int64_t>& bounds,
                   const RangeQuery& query) {
  const auto range = IndexRange::of(set.size(), bounds.min, bounds.max);
  return RankRange::of(set, range.first, range.count, query.is_reversed);
}

std::uint64_t count_scores_below(const SortedSet& set, double score, bool or_equal) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  if (!or_equal) return set.lower_bound(score).rank();
  return score == kInfinity ? set.size() : set.lower_bound(std::nextafter(score, kInfinity)).rank();
}

RankRange ranks_in(const SortedSet& set, const RangeBounds<ScoreBound>& bounds,
                   const RangeQuery& query) {
  const std::uint64_t low = count_scores_below(set, bounds.min.score, bounds.min.is_open);
  const std::uint64_t high = count_scores_below(set, bounds.max.score, !bounds.max.is_open);
  if (low >= high) return {};
  const std::uint64_t start = query.is_reversed ? set.size() - high : low;
  const std::uint64_t end = start + (high - low);
  return limited_range(set, after_range_offset(start, end, query), end, query);
}

/// The first position from `start` on whose member has the property, or the size. Members with
/// different scores may be out of order. Then a small set gives the same result as in Redis.
template <class Property>
std::uint64_t first_member_with(const SortedSet& set, std::uint64_t start, bool is_reversed,
                                Property property) {
  const auto holds = [&](std::uint64_t position) {
    return property((*set.at(is_reversed ? set.size() - 1 - position : position)).member);
  };
  for (std::uint64_t end = set.size(); start < end;) {
    const std::uint64_t probe = set.is_small() ? start : start + (end - start) / 2;
    if (holds(probe)) {
      end = probe;
    } else {
      start = probe + 1;
    }
  }
  return start;
}

RankRange ranks_in(const SortedSet& set, const RangeBounds<MemberBound>& bounds,
                   const RangeQuery& query) {
  if (set.empty() || !bounds.max.admits_below((*set.at(0)).member)) return {};
  if (!bounds.min.admits_above((*set.at(set.size() - 1)).member)) return {};
  const bool back = query.is_reversed;
  const auto has_begun = [&](std::string_view member) {
    return back ? bounds.max.admits_below(member) : bounds.min.admits_above(member);
  };
  const auto has_ended = [&](std::string_view member) {
    return back ? !bounds.min.admits_above(member) : !bounds.max.admits_below(member);
  };
  const std::uint64_t first = first_member_with(set, 0, back, has_begun);
  if (first == set.size()) return {};
  if (has_ended((*set.at(back ? set.size() - 1 - first : first)).member)) return {};
  const std::uint64_t start = after_range_offset(first, set.size(), query);
  return limited_range(set, start, first_member_with(set, start, back, has_ended), query);
}

RankRange ranks_in_any(const SortedSet& set, const AnyRangeBounds& bounds,
                       const RangeQuery& query) {
  return std::visit([&](const auto& some) { return ranks_in(set, some, query); }, bounds);
}

/// Which options a command takes besides LIMIT.
struct RangeForm {
  std::size_t key_at = 1;
  bool chooses_order = false;  ///< BYSCORE, BYLEX and REV
  bool stores = false;         ///< so it has no WITHSCORES
};

bool take_range_word(const Call& call, std::size_t at, const RangeForm& form, RangeQuery& query) {
  if (!form.stores && call.is(at, "withscores")) return query.with_scores = true;
  if (!form.chooses_order) return false;
  if (!query.is_reversed && call.is(at, "rev")) return query.is_reversed = true;
  if (query.by != RangeBy::rank) return false;
  if (call.is(at, "byscore")) query.by = RangeBy::score;
  if (call.is(at, "bylex")) query.by = RangeBy::member;
  return query.by != RangeBy::rank;
}

/// False: the error is written.
bool parse_range_options(const Call& call, const RangeForm& form, RangeQuery& query) {
  const auto refuse = [&](std::string_view error) {
    call.reply.error(error);
    return false;
  };
  for (std::size_t at = form.key_at + 3; at < call.args.size(); ++at) {
    if (take_range_word(call, at, form, query)) continue;
    if (!call.is(at, "limit") || at + 2 >= call.args.size()) return refuse("ERR syntax error");
    const std::optional<std::int64_t> offset = call.integer(++at);
    const std::optional<std::int64_t> count = offset ? call.integer(++at) : std::nullopt;
    if (!count) return false;
    query.offset = *offset;
    query.count = *count;
  }
  if (query.by == RangeBy::rank && query.count != -1) {
    return refuse(
        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  }
  if (query.by == RangeBy::member && query.with_scores) {
    return refuse("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  }
  return true;
}

void run_range_query(Call& call, RangeQuery query, const RangeForm& form = {}) {
  if (!parse_range_options(call, form, query)) return;
  const std::optional<AnyRangeBounds> bounds = parse_range_bounds(call, form.key_at + 1, query);
  const auto* set = bounds ? call.keys.read<SortedSet>(call.args[form.key_at]) : nullptr;
  if (set == nullptr) return;
  RankRange range = ranks_in_any(*set, *bounds, query);
  if (!form.stores) {
    return write_range(call.reply, *set, range, scores_if(query.with_scores, call.reply));
  }
  SortedSet result;
  range.is_reversed = false;
  range.for_each(*set, [&](const auto& element) { result.add(element.member, element.score); });
  store_computed(call, call.args[1], std::move(result), "zrangestore");
}

void zrange(Call& call) { run_range_query(call, {}, {.chooses_order = true}); }
void zrangestore(Call& call) {
  run_range_query(call, {}, {.key_at = 2, .chooses_order = true, .stores = true});
}
void zrevrange(Call& call) { run_range_query(call, {.is_reversed = true}); }
void zrangebyscore(Call& call) { run_range_query(call, {.by = RangeBy::score}); }
void zrangebylex(Call& call) { run_range_query(call, {.by = RangeBy::member}); }
void zrevrangebyscore(Call& call) {
  run_range_query(call, {.by = RangeBy::score, .is_reversed = true});
}
void zrevrangebylex(Call& call) {
  run_range_query(call, {.by = RangeBy::member, .is_reversed = true});
}

void count_in_range(Call& call, const RangeQuery& query) {
  const std::optional<AnyRangeBounds> bounds = parse_range_bounds(call, 2, query);
  const auto* set = bounds ? call.keys.read<SortedSet>(call.args[1]) : nullptr;
  if (set != nullptr) call.reply.count(ranks_in_any(*set, *bounds, query).count);
}

void zcount(Call& call) { count_in_range(call, {.by = RangeBy::score}); }
void zlexcount(Call& call) { count_in_range(call, {.by = RangeBy::member}); }

void erase_in_range(Call& call, const RangeQuery& query) {
  const std::optional<AnyRangeBounds> bounds = parse_range_bounds(call, 2, query);
  auto* set = bounds ? call.keys.write<SortedSet>(call.args[1]) : nullptr;
  if (set == nullptr) return;
  const RankRange range = ranks_in_any(*set, *bounds, query);
  call.reply.count(range.count);
  if (range.count == 0) return;
  set->erase(range.first, range.count, call.keys.garbage());
  call.keys.changed(call.args[1], EventClass::sorted_set, call.command.name);
}

void zremrangebyrank(Call& call) { erase_in_range(call, {.by = RangeBy::rank}); }
void zremrangebyscore(Call& call) { erase_in_range(call, {.by = RangeBy::score}); }
void zremrangebylex(Call& call) { erase_in_range(call, {.by = RangeBy::member}); }

constexpr auto kSortedSetRangeCommands = std::to_array<Command>({
    {.name = "zrange",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "1.2.0",
     .syntax = "key:key start stop sortby?{byscore=BYSCORE bylex=BYLEX} rev=REV? "
               "limit=LIMIT?(offset:integer count:integer) withscores=WITHSCORES?",
     .summary = "Returns the members in a range of positions, scores or names.",
     .run = zrange},
    {.name = "zrangestore",
     .arity = -5,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = kTwoKeys,
     .access = "OW update; RO access",
     .group = Group::sorted_set,
     .since = "6.2.0",
     .syntax = "dst:key src:key min max sortby?{byscore=BYSCORE bylex=BYLEX} rev=REV? "
               "limit=LIMIT?(offset:integer count:integer)",
     .summary = "Stores the members in a range as a sorted set.",
     .run = zrangestore},
    {.name = "zrevrange",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "1.2.0",
     .syntax = "key:key start:integer stop:integer withscores=WITHSCORES?",
     .summary = "Returns the members in a range of positions, highest first.",
     .run = zrevrange},
    {.name = "zrangebyscore",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "1.0.5",
     .syntax = "key:key min:double max:double withscores=WITHSCORES? limit=LIMIT?(offset:integer "
               "count:integer)",
     .summary = "Returns the members in a range of scores.",
     .run = zrangebyscore},
    {.name = "zrevrangebyscore",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "2.2.0",
     .syntax = "key:key max:double min:double withscores=WITHSCORES? limit=LIMIT?(offset:integer "
               "count:integer)",
     .summary = "Returns the members in a range of scores, highest first.",
     .run = zrevrangebyscore},
    {.name = "zrangebylex",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "2.8.9",
     .syntax = "key:key min max limit=LIMIT?(offset:integer count:integer)",
     .summary = "Returns the members in a range of names.",
     .run = zrangebylex},
    {.name = "zrevrangebylex",
     .arity = -4,
     .flags = kReadOnly,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "2.8.9",
     .syntax = "key:key max min limit=LIMIT?(offset:integer count:integer)",
     .summary = "Returns the members in a range of names, last first.",
     .run = zrevrangebylex},
    {.name = "zcount",
     .arity = 4,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "2.0.0",
     .syntax = "key:key min:double max:double",
     .summary = "Counts the members in a range of scores.",
     .run = zcount},
    {.name = "zlexcount",
     .arity = 4,
     .flags = kReadOnly | kFast,
     .keys = kOneKey,
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "2.8.9",
     .syntax = "key:key min max",
     .summary = "Counts the members in a range of names.",
     .run = zlexcount},
    {.name = "zremrangebyrank",
     .arity = 4,
     .flags = kWrite,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::sorted_set,
     .since = "2.0.0",
     .syntax = "key:key start:integer stop:integer",
     .summary = "Removes the members in a range of positions.",
     .run = zremrangebyrank},
    {.name = "zremrangebyscore",
     .arity = 4,
     .flags = kWrite,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::sorted_set,
     .since = "1.2.0",
     .syntax = "key:key min:double max:double",
     .summary = "Removes the members in a range of scores.",
     .run = zremrangebyscore},
    {.name = "zremrangebylex",
     .arity = 4,
     .flags = kWrite,
     .keys = kOneKey,
     .access = "RW delete",
     .group = Group::sorted_set,
     .since = "2.8.9",
     .syntax = "key:key min max",
     .summary = "Removes the members in a range of names.",
     .run = zremrangebylex},
});

}  // namespace

std::span<const Command> sorted_set_range_commands() { return kSortedSetRangeCommands; }

}  // namespace proa::kv
