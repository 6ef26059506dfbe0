#include "kv/commands/picks.hpp"

#include <algorithm>
#include <cstdlib>

#include "kv/limits.hpp"

namespace proa::kv {

std::optional<std::int64_t> parse_pick_count(const Call& call, std::size_t at) {
  const auto count = call.integer_in(at, -INT64_MAX, INT64_MAX);
  if (!count || *count >= -kRepeatedElementsMax) return count;
  call.reply.error("ERR value is out of range");
  return std::nullopt;
}

Picks::Picks(Random& random, std::uint64_t size, std::int64_t count)
    : random_(random),
      size_(size),
      repeats_(count < 0 && size > 0),
      count_(static_cast<std::uint64_t>(std::abs(count))) {
  if (!repeats_) count_ = std::min(count_, size);
}

std::uint64_t Picks::next() {
  if (repeats_ || count_ == 1) return random_.below(size_);
  if (count_ == size_) return taken_++;
  const std::uint64_t place = random_.between(taken_, size_ - 1);
  const std::uint64_t rank = rank_at(place);
  moved_.insert_or_assign(place, rank_at(taken_));
  moved_.erase(taken_++);
  return rank;
}

std::uint64_t Picks::rank_at(std::uint64_t place) const {
  const auto found = moved_.find(place);
  return found == moved_.end() ? place : found->second;
}

}  // namespace proa::kv
