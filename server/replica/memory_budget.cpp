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

std::uint64_t ahead_of_eviction(std::uint64_t limit) {
  return limit + limit / kFractionBeforeEviction;
}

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

/// Half of the reserve is for scripts, and for writes that run ahead of the eviction.
std::uint64_t MemoryBudget::peak_bytes_max() const {
  return bytes_max() + (std::max(limits_.capacity, bytes_max()) - bytes_max()) / 2;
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
  const Share share{need.bytes + need.guessed_bytes + copies_of_requests(encoded_bytes),
                    need.has_script};
  Verdict verdict = need.stores ? judge(need.bytes, share) : Verdict::fits;
  if (verdict == Verdict::fits && need.has_script) verdict = judge_script();
  if (verdict == Verdict::never) return std::optional<Share>{};
  if (verdict == Verdict::later)
    return refused(Errc::busy, std::string{kMemoryIsUnsettled} + "; try again");
  open_bytes_ += share.bytes;
  open_value_bytes_ = std::max(open_value_bytes_, need.value_bytes);
  if (share.has_script) ++open_scripts_;
  bound_scripts();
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
  if (std::min(stored, most) + sure_bytes > peak_bytes_max()) return Verdict::never;
  const bool keeps_up = before <= ahead_of_eviction(most) && share.bytes <= most &&
                        before + share.bytes <= peak_bytes_max();
  return keeps_up && !is_held_back ? Verdict::fits : Verdict::later;
}

/// A script may only delete, so it is never refused. But it waits for the eviction.
MemoryBudget::Verdict MemoryBudget::judge_script() const {
  const auto settings = store_->settings();
  const std::uint64_t most = limit_by(*settings);
  const bool waits = most > 0 && view_ == View::complete &&
                     store_->bytes() > ahead_of_eviction(most) && can_evict(*settings);
  return waits ? Verdict::later : Verdict::fits;
}

// A script that begins below the limit may exceed it, as in Redis, but never the capacity. So it
// leaves room for the open writes. `judge` accepts further ones while it runs, and sees its data
// only after the commit. So the scripts of a round add at most what `judge` never gives away.
void MemoryBudget::bound_scripts() const {
  if (open_scripts_ == 0) return;
  const auto settings = store_->settings();
  const std::uint64_t most = limit_by(*settings);
  const bool evicts = can_evict(*settings);
  const std::uint64_t peak = peak_bytes_max();
  kv::ScriptMemory bounds{.limit = most == 0 || evicts ? UINT64_MAX : most};
  if (limits_.capacity != UINT64_MAX) bounds.capacity = peak - std::min(peak, open_bytes_);
  if (limits_.capacity != UINT64_MAX && most > 0 && view_ == View::complete) {
    const std::uint64_t given_max = evicts ? std::min(ahead_of_eviction(most) + most, peak) : most;
    const std::uint64_t growth = limits_.capacity - std::min(limits_.capacity, given_max);
    bounds.capacity = std::min(bounds.capacity, store_->bytes() + open_bytes_ + growth);
  }
  store_->set_script_memory(bounds);
}

void MemoryBudget::give_back(Share share) {
  if (share.has_script) --open_scripts_;
  open_bytes_ -= share.bytes;
  open_value_bytes_ = std::min(open_value_bytes_, open_bytes_);
  bound_scripts();
  if (on_change_) on_change_();
}

void MemoryBudget::set_view(View view) {
  view_ = view;
  bound_scripts();
  if (on_change_) on_change_();
}

std::uint64_t MemoryBudget::backup_bytes_max() const {
  const std::uint64_t most = limit();
  if (most == 0) return UINT64_MAX;
  const std::uint64_t free = limits_.capacity - std::min(limits_.capacity, store_->bytes());
  return std::min(most, free / 2);
}

}  // namespace proa::server
