#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <format>
#include <limits>
#include <optional>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "kv/commands/computed.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/sorted_set_support.hpp"

namespace proa::kv {
namespace {

using ScoredMembers = std::vector<SortedSet::Element>;

/// A sorted set, a set whose scores are all 1, or neither for an absent key.
struct ScoredInput {
  const SortedSet* sorted = nullptr;
  const Set* plain = nullptr;
  double weight = 1;

  std::uint64_t size() const {
    if (sorted != nullptr) return sorted->size();
    return plain != nullptr ? plain->size() : 0;
  }

  std::optional<double> score_of(std::string_view member) const {
    if (sorted != nullptr) return sorted->score_of(member);
    return plain != nullptr && plain->contains(member) ? std::optional(1.0) : std::nullopt;
  }

  /// Ends when `visit` returns false.
  template <class Visit>
  void for_each(KeptMembers& kept, Visit visit) const {
    if (sorted != nullptr) {
      for (auto at = sorted->at(0); at && visit(*at);)
        at.next();
    } else if (plain != nullptr) {
      for (auto at = plain->at(0); at && visit(SortedSet::Element{kept.keep(*plain, *at), 1});)
        at.next();
    }
  }
};

enum class ScoredOperation : std::uint8_t { union_of, intersection, difference };
enum class CombinedOutput : std::uint8_t { members, stored, size };
enum class Aggregate : std::uint8_t { sum, min, max, count };

double zero_for_nan(double score) { return std::isnan(score) ? 0 : score; }

/// One command that combines sorted sets.
class ScoredCombination {
 public:
  ScoredCombination(Call& call, ScoredOperation operation, CombinedOutput output)
      : call_(call), operation_(operation), output_(output) {}

  void run() {
    if (!read_inputs()) return;
    while (at_ < call_.args.size()) {
      if (!read_option()) return;
    }
    // Sums depend on the order. Redis begins with the smallest input.
    if (operation_ != ScoredOperation::difference) {
      std::ranges::stable_sort(inputs_, {}, &ScoredInput::size);
    }
    ScoredMembers result = combine();
    if (output_ == CombinedOutput::size) return call_.reply.count(result.size());
    std::ranges::sort(result, {}, [](const auto& one) { return std::tie(one.score, one.member); });
    output_ == CombinedOutput::stored ? store(result) : reply(result);
  }

 private:
  // Each function that returns false has written the error.
  bool refuse(std::string_view error = "ERR syntax error") {
    call_.reply.error(error);
    return false;
  }

  bool read_inputs() {
    at_ = output_ == CombinedOutput::stored ? 2 : 1;
    const std::optional<std::int64_t> count = call_.integer(at_++);
    if (!count) return false;
    if (*count < 1) {
      return refuse(
          std::format("ERR at least 1 input key is needed for '{}' command", call_.command.name));
    }
    if (std::cmp_greater(*count, call_.args.size() - at_)) return refuse();
    inputs_.resize(static_cast<std::size_t>(*count));
    for (ScoredInput& input : inputs_) {
      const Record* record = call_.keys.find(call_.args[at_++]);
      if (record == nullptr) continue;
      input = {.sorted = record->as<SortedSet>(), .plain = record->as<Set>()};
      if (input.sorted != nullptr || input.plain != nullptr) continue;
      call_.reply.wrong_type();
      return false;
    }
    return true;
  }

  bool read_option() {
    const std::size_t word = at_++;
    const std::size_t left = call_.args.size() - at_;
    const bool weighs =
        operation_ != ScoredOperation::difference && output_ != CombinedOutput::size;
    if (weighs && left >= inputs_.size() && call_.is(word, "weights")) return read_weights();
    if (weighs && call_.is(word, "aggregate")) return read_aggregate();
    if (output_ == CombinedOutput::members && call_.is(word, "withscores")) {
      return with_scores_ = true;
    }
    if (output_ != CombinedOutput::size || left == 0 || !call_.is(word, "limit")) return refuse();
    const auto limit = call_.not_negative(at_++, "ERR LIMIT can't be negative");
    limit_ = static_cast<std::uint64_t>(limit.value_or(0));
    return limit.has_value();
  }

  bool read_weights() {
    for (ScoredInput& input : inputs_) {
      const std::optional<double> weight = call_.number(at_++, "ERR weight value is not a float");
      if (!weight) return false;
      input.weight = *weight;
    }
    return true;
  }

  bool read_aggregate() {
    constexpr auto kNames = std::to_array<std::string_view>({"sum", "min", "max", "count"});
    const auto* name = std::ranges::find_if(kNames, [&](auto one) { return call_.is(at_, one); });
    if (name == kNames.end()) return refuse();
    aggregate_ = static_cast<Aggregate>(name - kNames.begin());
    ++at_;
    return true;
  }

  double weighted(const ScoredInput& input, double score) const {
    return aggregate_ == Aggregate::count ? input.weight : input.weight * score;
  }

  double aggregated(double total, double score) const {
    if (aggregate_ == Aggregate::min) return score < total ? score : total;
    if (aggregate_ == Aggregate::max) return score > total ? score : total;
    return zero_for_nan(total + score);
  }

  ScoredMembers combine() {
    if (operation_ == ScoredOperation::union_of) return unite();
    return operation_ == ScoredOperation::intersection ? intersect() : subtract();
  }

  ScoredMembers unite() {
    ScoredMembers all;
    std::size_t merged = 0;
    for (const ScoredInput& input : inputs_) {
      input.for_each(kept_, [&](const SortedSet::Element& element) {
        all.push_back({element.member, zero_for_nan(weighted(input, element.score))});
        return true;
      });
      // Merging after each of many small inputs would take quadratic time.
      if (all.size() >= 2 * merged) merged = merge_rest(all, merged);
    }
    merge_rest(all, merged);
    return all;
  }

  /// The first `merged` elements are in the order of their members, and no member is repeated.
  /// Makes that true for all elements, and returns their number.
  std::size_t merge_rest(ScoredMembers& all, std::size_t merged) const {
    if (all.size() == merged) return merged;
    const auto middle = all.begin() + static_cast<std::ptrdiff_t>(merged);
    std::ranges::stable_sort(middle, all.end(), {}, &SortedSet::Element::member);
    std::ranges::inplace_merge(all, middle, {}, &SortedSet::Element::member);
    std::size_t last = 0;
    for (const SortedSet::Element& element : std::span(all).subspan(1)) {
      if (element.member == all[last].member) {
        all[last].score = aggregated(all[last].score, element.score);
      } else {
        all[++last] = element;
      }
    }
    all.resize(last + 1);
    return all.size();
  }

  /// For an element of the first input. Nothing: it is not in the intersection.
  std::optional<double> common_score(const SortedSet::Element& element) const {
    double total = zero_for_nan(weighted(inputs_.front(), element.score));
    for (const ScoredInput& input : std::span(inputs_).subspan(1)) {
      const std::optional<double> score = input.score_of(element.member);
      if (!score) return std::nullopt;
      total = aggregated(total, weighted(input, *score));
    }
    return total;
  }

  ScoredMembers intersect() {
    ScoredMembers result;
    inputs_.front().for_each(kept_, [&](const SortedSet::Element& element) {
      if (const auto score = common_score(element)) result.push_back({element.member, *score});
      return limit_ == 0 || result.size() < limit_;
    });
    return result;
  }

  /// Goes through the smaller of the result and each input, so many small inputs take little time.
  ScoredMembers subtract() {
    ScoredMembers result;
    inputs_.front().for_each(kept_, [&](const SortedSet::Element& element) {
      result.push_back(element);
      return true;
    });
    std::ranges::sort(result, {}, &SortedSet::Element::member);
    const auto mark_as_removed = [&](const SortedSet::Element& element) {
      const auto found =
          std::ranges::lower_bound(result, element.member, {}, &SortedSet::Element::member);
      if (found != result.end() && found->member == element.member)
        found->score = std::numeric_limits<double>::quiet_NaN();
      return true;
    };
    for (const ScoredInput& input : std::span(inputs_).subspan(1)) {
      if (input.size() < result.size()) {
        input.for_each(kept_, mark_as_removed);
      } else {
        std::erase_if(result,
                      [&](const auto& one) { return input.score_of(one.member).has_value(); });
      }
    }
    std::erase_if(result, [](const auto& one) { return std::isnan(one.score); });
    return result;
  }

  void reply(const ScoredMembers& result) {
    const Scores scores = scores_if(with_scores_, call_.reply);
    begin_elements(call_.reply, result.size(), scores);
    for (const SortedSet::Element& element : result)
      write_element(call_.reply, element, scores);
  }

  void store(const ScoredMembers& result) {
    SortedSet set;
    for (const auto& [member, score] : result)
      set.add(member, score);
    store_computed(call_, call_.args[1], std::move(set), call_.command.name);
  }

  Call& call_;
  ScoredOperation operation_;
  CombinedOutput output_;
  std::size_t at_ = 0;  ///< the next argument
  std::vector<ScoredInput> inputs_ = {};
  Aggregate aggregate_ = Aggregate::sum;
  bool with_scores_ = false;
  std::uint64_t limit_ = 0;  ///< 0: none
  KeptMembers kept_ = {};
};

void zunion(Call& call) {
  ScoredCombination(call, ScoredOperation::union_of, CombinedOutput::members).run();
}
void zunionstore(Call& call) {
  ScoredCombination(call, ScoredOperation::union_of, CombinedOutput::stored).run();
}
void zinter(Call& call) {
  ScoredCombination(call, ScoredOperation::intersection, CombinedOutput::members).run();
}
void zinterstore(Call& call) {
  ScoredCombination(call, ScoredOperation::intersection, CombinedOutput::stored).run();
}
void zintercard(Call& call) {
  ScoredCombination(call, ScoredOperation::intersection, CombinedOutput::size).run();
}
void zdiff(Call& call) {
  ScoredCombination(call, ScoredOperation::difference, CombinedOutput::members).run();
}
void zdiffstore(Call& call) {
  ScoredCombination(call, ScoredOperation::difference, CombinedOutput::stored).run();
}

constexpr auto kSortedSetCombiningCommands = std::to_array<Command>({
    {.name = "zunion",
     .arity = -3,
     .flags = kReadOnly,
     .keys = {.count_at = 1},
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "6.2.0",
     .syntax = "numkeys:integer key:key* weight:integer=WEIGHTS?* aggregate=AGGREGATE?{sum=SUM "
               "min=MIN max=MAX count=COUNT} withscores=WITHSCORES?",
     .summary = "Returns the members that are in any of the sorted sets.",
     .run = zunion},
    {.name = "zunionstore",
     .arity = -4,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = {.first = 1, .last = 1, .step = 1, .count_at = 2},
     .access = "OW update; RO access",
     .group = Group::sorted_set,
     .since = "2.0.0",
     .syntax = "destination:key numkeys:integer key:key* weight:integer=WEIGHTS?* "
               "aggregate=AGGREGATE?{sum=SUM min=MIN max=MAX count=COUNT}",
     .summary = "Stores the members that are in any of the sorted sets.",
     .run = zunionstore},
    {.name = "zinter",
     .arity = -3,
     .flags = kReadOnly,
     .keys = {.count_at = 1},
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "6.2.0",
     .syntax = "numkeys:integer key:key* weight:integer=WEIGHTS?* aggregate=AGGREGATE?{sum=SUM "
               "min=MIN max=MAX count=COUNT} withscores=WITHSCORES?",
     .summary = "Returns the members that are in all of the sorted sets.",
     .run = zinter},
    {.name = "zinterstore",
     .arity = -4,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = {.first = 1, .last = 1, .step = 1, .count_at = 2},
     .access = "OW update; RO access",
     .group = Group::sorted_set,
     .since = "2.0.0",
     .syntax = "destination:key numkeys:integer key:key* weight:integer=WEIGHTS?* "
               "aggregate=AGGREGATE?{sum=SUM min=MIN max=MAX count=COUNT}",
     .summary = "Stores the members that are in all of the sorted sets.",
     .run = zinterstore},
    {.name = "zintercard",
     .arity = -3,
     .flags = kReadOnly,
     .keys = {.count_at = 1},
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "7.0.0",
     .syntax = "numkeys:integer key:key* limit:integer=LIMIT?",
     .summary = "Counts the members that are in all of the sorted sets.",
     .run = zintercard},
    {.name = "zdiff",
     .arity = -3,
     .flags = kReadOnly,
     .keys = {.count_at = 1},
     .access = "RO access",
     .group = Group::sorted_set,
     .since = "6.2.0",
     .syntax = "numkeys:integer key:key* withscores=WITHSCORES?",
     .summary = "Returns the members that are only in the first sorted set.",
     .run = zdiff},
    {.name = "zdiffstore",
     .arity = -4,
     .flags = kWrite | kDenyOom | kCopies,
     .keys = {.first = 1, .last = 1, .step = 1, .count_at = 2},
     .access = "OW update; RO access",
     .group = Group::sorted_set,
     .since = "6.2.0",
     .syntax = "destination:key numkeys:integer key:key*",
     .summary = "Stores the members that are only in the first sorted set.",
     .run = zdiffstore},
});

}  // namespace

std::span<const Command> sorted_set_combining_commands() { return kSortedSetCombiningCommands; }

}  // namespace proa::kv
