#include "server/replica/memory_budget.hpp"

#include <algorithm>

#include "kv/memory_need.hpp"

namespace proa::server {
namespace {

/// A server combines the short commands of a pipeline into one entry. Its reads and
/// deletions must work, so such an entry is never refused. The connections stop its other commands
/// once the data has reached the limit.
constexpr std::uint64_t kCombinedNeedMax = std::uint64_t{32} << 10;
constexpr std::uint64_t kFractionOfNewLeader = 16;

}  // namespace

Result<std::optional<MemoryBudget::Share>> MemoryBudget::take(const kv::Command& command,
                                                              std::size_t encoded_bytes) {
  if (limits_.data == 0) return std::optional{Share{}};
  const kv::MemoryNeed need = kv::memory_need(command, *store_, open_value_bytes_);
  const Share share{need.bytes + copies_of_requests(encoded_bytes)};
  if (need.stores && (!need.does_other || share.bytes > kCombinedNeedMax)) {
    const std::uint64_t open = open_bytes_ + share.bytes;
    const std::uint64_t stored = view_ == View::of_follower ? 0 : store_->bytes();
    if (stored + open > limits_.data) return std::optional<Share>{};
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
