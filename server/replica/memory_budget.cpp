#include "server/replica/memory_budget.hpp"

#include <algorithm>
#include <string>

#include "kv/eviction.hpp"

namespace proa::server {
namespace {

/// By this fraction of the limit the writes may run ahead of the eviction.
constexpr std::uint64_t kFractionBeforeEviction = 16;
constexpr std::uint64_t kFractionOfNewLeader = 16;
/// Of the capacity, for the errors of the estimates.
constexpr std::uint64_t kFractionInReserve = 8;
constexpr std::size_t kKeptArgumentsMax = 4096;

}  // namespace

std::uint64_t MemoryBudget::limit() const { return limit_by(*store_->settings()); }

std::uint64_t MemoryBudget::limit_by(const kv::Settings& settings) const {
  if (!settings.memory_max) return limits_.data;
  if (limits_.capacity == UINT64_MAX) return *settings.memory_max;
  return *settings.memory_max == 0 ? bytes_max() : std::min(*settings.memory_max, bytes_max());
}

std::uint64_t MemoryBudget::bytes_max() const {
  return std::max(limits_.data, limits_.capacity - limits_.capacity / kFractionInReserve);
}

bool MemoryBudget::can_evict(const kv::Settings& settings) const {
  return settings.policy != kv::EvictionPolicy::noeviction &&
         kv::evictable_keys(store_->figures(), settings.policy) > 0;
}

std::uint64_t MemoryBudget::bytes_to_evict() const {
  const auto settings = store_->settings();
  const std::uint64_t most = limit_by(*settings);
  if (most == 0 || view_ != View::complete || !can_evict(*settings)) return 0;
  return std::max(store_->bytes(), most) - most;
}

Result<kv::MemoryNeed> MemoryBudget::need_of(ByteView batch) {
  PROA_TRY(decoded_.decode(batch));
  const kv::MemoryNeed need = kv::memory_need(decoded_, *store_, open_value_bytes_);
  if (decoded_.arguments.size() > kKeptArgumentsMax) decoded_ = {};
  return need;
}

Result<std::optional<MemoryBudget::Share>> MemoryBudget::take(const kv::MemoryNeed& need,
                                                              std::size_t encoded_bytes) {
  const Share share{need.bytes + need.guessed_bytes + copies_of_requests(encoded_bytes)};
  const Verdict verdict = need.stores ? judge(need.bytes, share) : Verdict::fits;
  if (verdict == Verdict::never) return std::optional<Share>{};
  if (verdict == Verdict::later)
    return refused(Errc::busy, std::string{kMemoryIsUnsettled} + "; try again");
  open_bytes_ += share.bytes;
  open_value_bytes_ = std::max(open_value_bytes_, need.value_bytes);
  return std::optional{share};
}

/// `sure_bytes`: the part of the share that does not depend on other writes under way.
MemoryBudget::Verdict MemoryBudget::judge(std::uint64_t sure_bytes, Share share) const {
  const auto settings = store_->settings();
  const std::uint64_t most = limit_by(*settings);
  if (most == 0) return Verdict::fits;
  const std::uint64_t stored = view_ == View::of_follower ? 0 : store_->bytes();
  const std::uint64_t before = stored + open_bytes_;
  const bool is_held_back =
      view_ == View::of_new_leader && open_bytes_ + share.bytes > most / kFractionOfNewLeader;
  if (before + share.bytes <= most) return is_held_back ? Verdict::later : Verdict::fits;
  if (sure_bytes > most) return Verdict::never;
  if (!can_evict(*settings)) return stored + sure_bytes > most ? Verdict::never : Verdict::later;
  if (std::min(stored, most) + sure_bytes > limits_.capacity) return Verdict::never;
  const bool keeps_up = before <= most + most / kFractionBeforeEviction && share.bytes <= most &&
                        before + share.bytes <= limits_.capacity;
  return keeps_up && !is_held_back ? Verdict::fits : Verdict::later;
}

void MemoryBudget::give_back(Share share) {
  open_bytes_ -= share.bytes;
  open_value_bytes_ = std::min(open_value_bytes_, open_bytes_);
  if (on_change_) on_change_();
}

void MemoryBudget::set_view(View view) {
  view_ = view;
  if (on_change_) on_change_();
}

std::uint64_t MemoryBudget::backup_bytes_max() const {
  const std::uint64_t most = limit();
  if (most == 0) return UINT64_MAX;
  const std::uint64_t free = limits_.capacity - std::min(limits_.capacity, store_->bytes());
  return std::min(most, free / 2);
}

}  // namespace proa::server
