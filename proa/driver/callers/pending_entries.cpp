#include "proa/driver/callers/pending_entries.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::driver {
namespace {

constexpr std::size_t kReservedCallersMax = 1024;

}  // namespace

void PendingEntries::add(LogIndex index, Term term, Waiter waiter) {
  if (!waits(waiter)) return;
  PROA_ASSERT(takes(index));
  open_.push_back({.index = index, .term = term, .waiter = std::move(waiter)});
}

PendingEntries::Position PendingEntries::find(LogIndex first) const {
  return std::ranges::lower_bound(oldest(), open_.end(), first, {}, &Open::index);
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
  const Position until = find(next(last));
  if (until == oldest()) return {};
  if (until == open_.end() && taken_ == 0) {
    std::vector<Open> all = std::exchange(open_, {});
    open_.reserve(std::min(all.size(), kReservedCallersMax));  // callers often call again
    return all;
  }
  std::vector<Open> taken = move_out(oldest(), until);
  taken_ += taken.size();
  if (size() <= taken_) erase_taken();
  return taken;
}

std::vector<PendingEntries::Open> PendingEntries::take_from(LogIndex first) {
  const Position from = find(first);
  std::vector<Open> taken = move_out(from, open_.end());
  open_.erase(from, open_.end());
  erase_taken();
  return taken;
}

std::vector<PendingEntries::Open> PendingEntries::move_out(Position from, Position until) {
  const auto first = open_.begin() + (from - open_.cbegin());
  return {std::move_iterator{first}, std::move_iterator{first + (until - from)}};
}

void PendingEntries::erase_taken() {
  open_.erase(open_.begin(), oldest());
  taken_ = 0;
  if (open_.empty() && open_.capacity() > kReservedCallersMax) open_.shrink_to_fit();
}

}  // namespace proa::driver
