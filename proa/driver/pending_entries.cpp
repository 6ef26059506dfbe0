#include "proa/driver/pending_entries.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::driver {

void PendingEntries::add(LogIndex index, Term term, Waiter waiter) {
  if (!waits(waiter)) return;
  PROA_ASSERT(takes(index));
  open_.push_back({.index = index, .term = term, .waiter = std::move(waiter)});
}

PendingEntries::Position PendingEntries::find(LogIndex first) const {
  return std::ranges::lower_bound(open_, first, {}, &Open::index);
}

std::vector<bool> PendingEntries::waiting_in(IndexRange range) const {
  const Position from = find(range.first);
  const Position until = find(next(range.last));
  if (until <= from) return {};
  const bool all_wait = std::cmp_equal(until - from, range.size());
  std::vector<bool> waiting(range.size(), all_wait);
  for (Position at = from; !all_wait && at != until; ++at)
    waiting[at->index.value - range.first.value] = true;
  return waiting;
}

std::vector<PendingEntries::Open> PendingEntries::take_up_to(LogIndex last) {
  return take(open_.begin(), find(next(last)));
}

std::vector<PendingEntries::Open> PendingEntries::take_from(LogIndex first) {
  return take(find(first), open_.end());
}

std::vector<PendingEntries::Open> PendingEntries::take(Position from, Position until) {
  const auto first = open_.begin() + (from - open_.cbegin());
  const auto end = open_.begin() + (until - open_.cbegin());
  std::vector<Open> taken(std::move_iterator{first}, std::move_iterator{end});
  open_.erase(from, until);
  return taken;
}

}  // namespace proa::driver
