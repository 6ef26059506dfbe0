#include "kv/keys/shard.hpp"

#include <algorithm>
#include <utility>

namespace proa::kv {
namespace {

constexpr std::size_t kLikelySlotsMax = 8;

/// Keys with one hash can fill several buckets.
bool is_before(KeyView key, const Shard::Slot& slot) {
  if (key.hash != slot.first_hash) return key.hash < slot.first_hash;
  return key < slot.bucket->key_at(0);
}

}  // namespace

std::span<const Shard::Slot> Shard::likely_slots(std::uint32_t hash) const {
  if (slots_.size() <= kLikelySlotsMax) return slots_;
  const auto middle = static_cast<std::size_t>((std::uint64_t{hash} * slots_.size()) >> 32);
  const std::size_t end = std::clamp(middle + kLikelySlotsMax / 2, kLikelySlotsMax, slots_.size());
  return slots().first(end).last(kLikelySlotsMax);
}

std::size_t Shard::slot_of(KeyView key) const {
  if (slots_.size() <= 1) return 0;
  const std::span<const Slot> likely = likely_slots(key.hash);
  // Counting has no branch that the processor could mispredict.
  const Slot* guess = likely.data();
  for (const Slot& slot : likely.subspan(1))
    guess += slot.first_hash < key.hash ? 1 : 0;
  if ((guess == &slots_.front() || guess->first_hash < key.hash) &&
      (guess == &slots_.back() || key.hash < guess[1].first_hash)) {
    return static_cast<std::size_t>(guess - slots_.data());
  }
  const auto after = std::upper_bound(slots_.begin() + 1, slots_.end(), key, is_before);
  return static_cast<std::size_t>(after - slots_.begin()) - 1;
}

const Record* Shard::find(KeyView key) const {
  if (slots_.empty()) return nullptr;
  const Bucket& bucket = *slots_[slot_of(key)].bucket;
  const std::size_t rank = bucket.find(key);
  return rank == bucket.size() ? nullptr : bucket.records()[rank].get();
}

const Record& Shard::at(std::uint64_t rank) const {
  auto slot = slots_.begin();
  for (; rank >= slot->bucket->size(); ++slot)
    rank -= slot->bucket->size();
  return *slot->bucket->records()[static_cast<std::size_t>(rank)];
}

Shared<Record>* Shard::place_of(KeyView key) {
  if (slots_.empty()) return nullptr;
  Shared<Bucket>& bucket = slots_[slot_of(key)].bucket;
  const std::size_t rank = bucket->find(key);
  return rank == bucket->size() ? nullptr : &writable(bucket)[rank];
}

void Shard::insert(std::uint32_t hash, Shared<Record> record) {
  if (slots_.empty()) slots_.emplace_back();
  const std::size_t slot = slot_of({record->name(), hash});
  Bucket& bucket = writable(slots_[slot].bucket);
  bucket.insert(hash, std::move(record));
  ++size_;
  if (bucket.size() == Bucket::kKeysMax) split(slot);
}

Shared<Record> Shard::remove(KeyView key) {
  const std::size_t slot = slot_of(key);
  Bucket& bucket = writable(slots_[slot].bucket);
  Shared<Record> record = bucket.remove(bucket.find(key));
  --size_;
  if (bucket.size() == 0) {
    slots_.erase(slots_.begin() + static_cast<std::ptrdiff_t>(slot));
  } else if (bucket.size() <= Bucket::kKeysMax / 4 && slots_.size() > 1) {
    merge_with_next(slot == 0 ? slot : slot - 1);
  }
  return record;
}

void Shard::split(std::size_t slot) {
  Bucket& earlier = *slots_[slot].bucket;
  Slot later;
  earlier.move_from(earlier.size() / 2, writable(later.bucket));
  later.first_hash = later.bucket->hash_at(0);
  slots_.insert(slots_.begin() + static_cast<std::ptrdiff_t>(slot + 1), std::move(later));
}

/// A bucket with few keys needs as much memory as a full one. Two that would soon be split again
/// stay apart.
void Shard::merge_with_next(std::size_t slot) {
  Shared<Bucket>& earlier = slots_[slot].bucket;
  Shared<Bucket>& later = slots_[slot + 1].bucket;
  if (earlier->size() + later->size() > Bucket::kKeysMax * 3 / 4) return;
  writable(later).move_from(0, writable(earlier));
  slots_.erase(slots_.begin() + static_cast<std::ptrdiff_t>(slot + 1));
}

const Record& Shards::at(std::uint64_t rank) const {
  auto shard = all_.begin();
  for (; !*shard || rank >= (*shard)->size(); ++shard)
    rank -= *shard ? (*shard)->size() : 0;
  return (*shard)->at(rank);
}

Shard& Shards::writable_shard_of(std::uint32_t hash) {
  if (all_.empty()) all_.resize(kShards);
  return writable(all_[hash % kShards]);
}

}  // namespace proa::kv
