#include "kv/keys/shard.hpp"

#include <algorithm>
#include <utility>

namespace proa::kv {
namespace {

constexpr std::size_t kLikelySlotsMax = 8;

/// Keys with one hash can fill several buckets.
bool is_before(KeyView key, const Shard::Slot& slot) {
  if (key.hash != slot.first_hash) return key.hash < slot.first_hash;
  return key < slot.bucket->records().front()->key();
}

}  // namespace

std::span<const Shard::Slot> Shard::likely_slots(std::uint32_t hash) const {
  if (slots.size() <= kLikelySlotsMax) return slots;
  const auto middle = static_cast<std::size_t>((std::uint64_t{hash} * slots.size()) >> 32);
  const std::size_t end = std::clamp(middle + kLikelySlotsMax / 2, kLikelySlotsMax, slots.size());
  return std::span{slots}.first(end).last(kLikelySlotsMax);
}

std::size_t Shard::slot_of(KeyView key) const {
  if (slots.size() <= 1) return 0;
  const std::span<const Slot> likely = likely_slots(key.hash);
  const Slot& first = is_before(key, likely.front()) ? slots.front() : likely.front();
  const Slot& last = is_before(key, likely.back()) ? likely.back() : slots.back();
  const Slot* const after = std::upper_bound(&first + 1, &last + 1, key, is_before);
  return static_cast<std::size_t>(after - slots.data()) - 1;
}

const Record* Shard::find(KeyView key) const {
  return slots.empty() ? nullptr : slots[slot_of(key)].bucket->find(key);
}

void Shard::split(std::size_t slot) {
  Bucket& earlier = *slots[slot].bucket;
  auto later = std::make_shared<Bucket>();
  later->copied_at = earlier.copied_at;
  earlier.move_from(earlier.size() / 2, *later);
  const std::uint32_t first_hash = later->records().front()->key().hash;
  slots.insert(slots.begin() + static_cast<std::ptrdiff_t>(slot + 1),
               {first_hash, std::move(later)});
}

}  // namespace proa::kv
