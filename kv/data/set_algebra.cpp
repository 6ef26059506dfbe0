#include "kv/data/set_algebra.hpp"

#include <algorithm>
#include <span>

namespace proa::kv {
namespace {

/// Takes time in proportion to the smaller set.
void subtract_set(Set& from, const Set& other) {
  const Set smaller = other.size() < from.size() ? other : from;
  const bool is_other = other.size() < from.size();
  for (Set::Cursor member = smaller.at(0); member; member.next()) {
    if (is_other || other.contains(*member)) from.erase(*member);
  }
}

}  // namespace

std::uint64_t visit_common_members(Sets sets, Fn<bool(std::string_view)> visit) {
  std::ranges::stable_sort(sets, {}, &Set::size);
  const auto others = std::span{sets}.subspan(1);
  std::uint64_t calls = 0;
  for (Set::Cursor cursor = sets.front()->at(0); cursor; cursor.next()) {
    const std::string_view member = *cursor;
    if (!std::ranges::all_of(others, [&](const Set* set) { return set->contains(member); }))
      continue;
    ++calls;
    if (!visit(member)) break;
  }
  return calls;
}

Set intersection_of(const Sets& sets) {
  Set result;
  visit_common_members(sets, [&result](std::string_view member) {
    result.add(member);
    return true;
  });
  return result;
}

Set union_of(const Sets& sets) {
  Set result;
  for (const Set* set : sets) {
    for (Set::Cursor member = set->at(0); member; member.next())
      result.add(*member);
  }
  return result;
}

Set difference_of(const Sets& sets) {
  Set result = *sets.front();
  for (const Set* other : std::span{sets}.subspan(1))
    subtract_set(result, *other);
  // A small result gets the form of a new set.
  return result.size() <= Set::kIntegersMax ? union_of({&result}) : result;
}

}  // namespace proa::kv
