#include "server/replica/memory_budget.hpp"

#include <algorithm>

namespace proa::server {
namespace {

/// A server combines the short commands of a pipeline into one entry until it sees that the data
/// has reached the limit. The reads and deletions of such an entry must work, so it may exceed the
/// limit by this fraction.
constexpr std::uint64_t kFractionForCombined = 8;
constexpr std::uint64_t kCombinedNeedMax = std::uint64_t{32} << 10;
constexpr std::uint64_t kFractionOfNewLeader = 16;

}  // namespace

Result<std::optional<MemoryBudget::Share>> MemoryBudget::take(const kv::Command& command,
                                                              std::size_t encoded_bytes) {
  return take(kv::memory_need(command, *store_, open_value_bytes_), encoded_bytes);
}

Result<std::optional<MemoryBudget::Share>> MemoryBudget::take(const kv::MemoryNeed& need,
                                                              std::size_t encoded_bytes) {
  if (limits_.data == 0) return std::optional{Share{}};
  const Share share{need.bytes + copies_of_requests(encoded_bytes)};
  if (need.stores) {
    const bool may_be_combined = need.does_other && share.bytes <= kCombinedNeedMax;
    const std::uint64_t beyond = may_be_combined ? limits_.data / kFractionForCombined : 0;
    const std::uint64_t open = open_bytes_ + share.bytes;
    const std::uint64_t all = open + (view_ == View::of_follower ? 0 : store_->bytes());
    if (all - std::min(all, beyond) > limits_.data) return std::optional<Share>{};
    if (view_ == View::of_new_leader && open > limits_.data / kFractionOfNewLeader) {
      return refused(Errc::busy,
                     "the new leader does not know yet how much memory is free; try again");
    }
  }
  open_bytes_ += share.bytes;
  open_value_bytes_ = std::max(open_value_bytes_, need.value_bytes);
  return std::optional{share};
}

void MemoryBudget::give_back(Share share) {
  open_bytes_ -= share.bytes;
  open_value_bytes_ = std::min<std::uint64_t>(open_value_bytes_, open_bytes_);
}

std::uint64_t MemoryBudget::backup_bytes_max() const {
  if (limits_.data == 0) return UINT64_MAX;
  const std::uint64_t free = limits_.capacity - std::min(limits_.capacity, store_->bytes());
  return std::min(limits_.data, free / 2);
}

}  // namespace proa::server
