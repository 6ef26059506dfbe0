#include "kv/commands/sorted_set_support.hpp"

#include <cmath>

#include "kv/integer.hpp"

namespace proa::kv {

void MemberAdder::add(std::string_view member, double score) {
  const SortedSet::Place place = set_.place_of(member);
  if (place.score ? options_.only_new : options_.only_existing) return;
  if (place.score) {
    if (options_.increments) score += *place.score;
    if (options_.only_greater && score <= *place.score) return;
    if (options_.only_less && score >= *place.score) return;
  }
  last_score_ = score;
  if (std::isnan(score) || place.score == score) return;
  set_.set_at(place, member, score);
  ++(place.score ? moved_ : added_);
}

void MemberAdder::finish() {
  if (added_ + moved_ > 0) {
    call_.keys.changed(call_.args[1], EventClass::sorted_set,
                       options_.increments ? "zincr" : "zadd");
  }
  ReplyWriter& reply = call_.reply;
  if (!options_.increments) return reply.count(added_ + (options_.counts_changes ? moved_ : 0));
  if (!last_score_) return reply.nil();
  if (std::isnan(*last_score_)) return reply.error("ERR resulting score is not a number (NaN)");
  reply.number(*last_score_);
}

Scores scores_if(bool wanted, const ReplyWriter& reply) {
  if (!wanted) return Scores::none;
  return reply.is_resp3() ? Scores::paired : Scores::flat;
}

void begin_elements(ReplyWriter& reply, std::uint64_t count, Scores scores) {
  reply.array(scores == Scores::flat ? 2 * count : count);
}

void write_element(ReplyWriter& reply, const SortedSet::Element& element, Scores scores) {
  if (!reply.is_wanted()) return;
  if (scores == Scores::paired) reply.array(2);
  reply.bulk(element.member);
  if (scores != Scores::none) reply.number(element.score);
}

void write_range(ReplyWriter& reply, const SortedSet& set, const RankRange& range, Scores scores) {
  begin_elements(reply, range.count, scores);
  if (!reply.is_wanted()) return;
  range.for_each(set, [&](const auto& element) { write_element(reply, element, scores); });
}

std::string_view KeptMembers::keep(const Set& set, std::string_view member) {
  const bool may_be_in_cursor = set.size() <= Set::kIntegersMax && parse_integer(member);
  return may_be_in_cursor ? *integers_.emplace(member).first : member;
}

}  // namespace proa::kv
