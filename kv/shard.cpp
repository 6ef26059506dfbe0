#include "kv/detail/shard.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "proa/base/checksum.hpp"

namespace proa::kv {
namespace {

void move_keys_below(std::uint32_t hash, auto& from, auto& to) {
  while (!from.empty() && from.begin()->first.hash < hash)
    to.insert(to.end(), from.extract(from.begin()));
}

}  // namespace

KeyView::KeyView(ByteView key) : text(text_of(key)), hash(crc32c(key)) {}

std::size_t Shard::slot_of(std::uint32_t hash) const {
  if (slots.size() <= 1) return 0;
  const auto second = std::next(slots.begin());
  return static_cast<std::size_t>(
      std::ranges::upper_bound(second, slots.end(), hash, {}, &Slot::first_hash) - second);
}

const Bucket* Shard::bucket_of(std::uint32_t hash) const {
  return slots.empty() ? nullptr : slots[slot_of(hash)].bucket.get();
}

void Shard::split(std::size_t slot) {
  Bucket& later = *slots[slot].bucket;
  const std::uint32_t middle = std::next(later.items.begin(), Bucket::kKeysMax / 2)->first.hash;
  if (middle == later.items.begin()->first.hash) return;  // keys with one hash stay together
  auto earlier = std::make_shared<Bucket>();
  earlier->copied_at = later.copied_at;
  move_keys_below(middle, later.items, earlier->items);
  move_keys_below(middle, later.deadlines, earlier->deadlines);
  const std::uint32_t first_hash = std::exchange(slots[slot].first_hash, middle);
  slots.insert(slots.begin() + static_cast<std::ptrdiff_t>(slot), {first_hash, std::move(earlier)});
}

}  // namespace proa::kv
