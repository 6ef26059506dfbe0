#include <algorithm>
#include <utility>
#include <vector>

#include "kv/detail/table.hpp"
#include "proa/base/assert.hpp"

namespace proa::kv {
namespace {

// Estimates for a 64-bit system: nodes of the trees with their allocation, and the block that owns
// a value.
constexpr std::uint64_t kItemBytes = 192;
constexpr std::uint64_t kDeadlineBytes = 160;
constexpr std::size_t kInlineKeyBytes = 15;  ///< a std::string allocates memory for longer keys

/// So many cleared keys are freed for each kItemBytes that are added: the memory of a table that is
/// filled again must not double.
constexpr std::size_t kClearedKeysPerKey = 4;

std::uint64_t bytes_of_key(std::string_view key) {
  return key.size() > kInlineKeyBytes ? key.size() : 0;
}

StoredKey stored(KeyView key) { return {.text = std::string{key.text}, .hash = key.hash}; }

}  // namespace

TableImage::TableImage(const Shards& shards, DeletedKeys deleted,
                       std::shared_ptr<std::atomic<std::uint64_t>> open)
    : shards_(shards), deleted_(std::move(deleted)), open_(std::move(open)) {
  open_->fetch_add(1, std::memory_order_relaxed);
  for (const auto& shard : shards_)
    size_ += shard->keys;
}

// Released only after the last read of the shards, since the table may then change them in place.
TableImage::~TableImage() {
  shards_ = {};
  open_->fetch_sub(1, std::memory_order_release);
}

Table::Table() : open_images_(std::make_shared<std::atomic<std::uint64_t>>(0)) {
  for (auto& shard : shards_)
    shard = std::make_shared<Shard>();
}

Table::Found Table::find(ByteView key) const {
  const KeyView wanted{key};
  const Bucket* const bucket = shards_[shard_of(wanted)]->bucket_of(wanted.hash);
  if (bucket == nullptr) return {};
  const auto found = bucket->items.find(wanted);
  if (found == bucket->items.end()) return {};
  return {.item = &found->second, .deadline = bucket->deadline_of(wanted)};
}

std::uint64_t Table::bytes_of(ByteView key, const Found& found) {
  const std::uint64_t name = bytes_of_key(text_of(key));
  const std::uint64_t deadline = found.deadline == UnixTime{} ? 0 : kDeadlineBytes + name;
  return kItemBytes + name + found.item->value.size() + deadline;
}

/// Copies a shard or bucket if an open image may have it. One that was copied after the newest
/// image belongs to the table alone.
template <class Part>
Part& Table::writable(std::shared_ptr<Part>& part) {
  const bool shared = open_images_->load(std::memory_order_acquire) > 0;
  if (shared && part->copied_at != images_) {
    part = std::make_shared<Part>(*part);
    part->copied_at = images_;
  }
  return *part;
}

void Table::put(ByteView key, Item item, UnixTime deadline) {
  const KeyView wanted{key};
  const std::uint64_t bytes_before = bytes_;
  move_due(wanted.hash, store(wanted, std::move(item), deadline), deadline);
  if (bytes_before < bytes_)
    free_cleared(kClearedKeysPerKey * (bytes_ - bytes_before) / kItemBytes);
}

void Table::load(ByteView key, Item item, UnixTime deadline) {
  store(KeyView{key}, std::move(item), deadline);
}

/// A large tree is built much faster from sorted keys.
void Table::end_load() {
  std::vector<DueKeys::value_type> due;
  for (const auto& shard : shards_) {
    for (const Shard::Slot& slot : shard->slots) {
      for (const auto& [key, deadline] : slot.bucket->deadlines)
        due.emplace_back(deadline, key.hash);
    }
  }
  std::ranges::sort(due);
  due_ = DueKeys(due.begin(), due.end());
}

UnixTime Table::store(KeyView key, Item item, UnixTime deadline) {
  Shard& shard = writable(shards_[shard_of(key)]);
  if (shard.slots.empty()) shard.slots.push_back({.bucket = std::make_shared<Bucket>()});
  const std::size_t slot = shard.slot_of(key.hash);
  Bucket& bucket = writable(shard.slots[slot].bucket);
  const UnixTime before = set_deadline(bucket, key, deadline);
  last_change_ = std::max(last_change_, item.modified);
  bytes_ += item.value.size();
  const auto place = bucket.items.lower_bound(key);
  if (place != bucket.items.end() && !KeyOrder{}(key, place->first)) {
    bytes_ -= place->second.value.size();
    place->second = std::move(item);
    return before;
  }
  bucket.items.emplace_hint(place, stored(key), std::move(item));
  ++shard.keys;
  ++size_;
  bytes_ += kItemBytes + bytes_of_key(key.text);
  if (bucket.items.size() > Bucket::kKeysMax) shard.split(slot);
  return before;
}

bool Table::erase(ByteView key) {
  const KeyView wanted{key};
  const Bucket* const found = shards_[shard_of(wanted)]->bucket_of(wanted.hash);
  if (found == nullptr || !found->items.contains(wanted)) return false;
  Shard& shard = writable(shards_[shard_of(wanted)]);
  const auto slot = shard.slots.begin() + static_cast<std::ptrdiff_t>(shard.slot_of(wanted.hash));
  Bucket& bucket = writable(slot->bucket);
  const auto place = bucket.items.find(wanted);
  bytes_ -= kItemBytes + bytes_of_key(wanted.text) + place->second.value.size();
  --shard.keys;
  --size_;
  deleted_.add({.hash = wanted.hash, .modified = place->second.modified});
  move_due(wanted.hash, set_deadline(bucket, wanted, {}), {});
  bucket.items.erase(place);
  if (bucket.items.empty()) shard.slots.erase(slot);
  return true;
}

UnixTime Table::set_deadline(Bucket& bucket, KeyView key, UnixTime deadline) {
  const auto place = bucket.deadlines.lower_bound(key);
  if (place == bucket.deadlines.end() || KeyOrder{}(key, place->first)) {
    if (deadline == UnixTime{}) return {};
    bucket.deadlines.emplace_hint(place, stored(key), deadline);
    bytes_ += kDeadlineBytes + bytes_of_key(key.text);
    return {};
  }
  const UnixTime before = std::exchange(place->second, deadline);
  if (deadline == UnixTime{}) {
    bucket.deadlines.erase(place);
    bytes_ -= kDeadlineBytes + bytes_of_key(key.text);
  }
  return before;
}

void Table::move_due(std::uint32_t hash, UnixTime from, UnixTime to) {
  if (from == to) return;
  if (from != UnixTime{}) due_.erase(due_.find({from, hash}));
  if (to != UnixTime{}) due_.emplace(to, hash);
}

void Table::clear() {
  for (auto& shard : shards_) {
    if (shard->keys > 0) cleared_.add(std::exchange(shard, std::make_shared<Shard>()));
  }
  cleared_.add(std::exchange(due_, {}));
  // At most once for each entry of the log.
  const bool is_news = size_ > 0 && last_change_ > deleted_.forgotten();
  if (is_news) deleted_.forget(last_change_);
  size_ = 0;
  bytes_ = 0;
}

void Table::remember_deletions(LogIndex index) {
  last_change_ = std::max(last_change_, index);
  deleted_.forget(index);
}

void Table::add_deleted(DeletedKeys::Key key) {
  last_change_ = std::max(last_change_, key.modified);
  deleted_.add(key);
}

LogIndex Table::modified_before_deletion(ByteView key) const {
  const Item* const expired = find(key).item;
  return expired == nullptr ? deleted_.modified(KeyView{key}.hash) : expired->modified;
}

UnixTime Table::next_deadline() const {
  if (!cleared_.empty()) return UnixTime{1};
  return due_.empty() ? UnixTime{} : due_.begin()->first;
}

void Table::erase_due(UnixTime time, std::size_t keys_max) {
  for (std::size_t erased = 0; erased < keys_max; ++erased) {
    if (due_.empty() || due_.begin()->first > time) return;
    const auto [deadline, hash] = *due_.begin();
    const auto& deadlines = shards_[hash % kShards]->bucket_of(hash)->deadlines;
    auto place = deadlines.lower_bound(KeyView::before_all_with(hash));
    while (place != deadlines.end() && place->second != deadline)
      ++place;  // another key with this hash
    PROA_ASSERT(place != deadlines.end());
    const std::string key = place->first.text;
    const bool existed = erase(view_of(key));
    PROA_ASSERT(existed);
    ++expired_;
  }
}

std::unique_ptr<TableImage> Table::image() {
  ++images_;
  return std::make_unique<TableImage>(shards_, deleted_, open_images_);
}

}  // namespace proa::kv
