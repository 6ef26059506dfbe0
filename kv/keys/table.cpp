#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "kv/keys/table.hpp"
#include "proa/base/assert.hpp"

namespace proa::kv {
namespace {

// Estimates for a 64-bit system: a record, its share of a bucket and the block that owns a value;
// a node of DueKeys.
constexpr std::uint64_t kItemBytes = 152;
constexpr std::uint64_t kDeadlineBytes = 48;

/// So many cleared keys are freed for each kItemBytes that are added: the memory of a table that is
/// filled again must not double.
constexpr std::size_t kClearedKeysPerKey = 4;

std::uint64_t memory_of(const Record& record) {
  return Table::bytes_of(view_of(record.key().text), {&record.item, record.deadline});
}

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
  const Record* const record = shards_[shard_of(wanted)]->find(wanted);
  return record == nullptr ? Found{} : Found{&record->item, record->deadline};
}

std::uint64_t Table::bytes_of(ByteView key, const Found& found) {
  const std::uint64_t deadline = found.deadline == UnixTime{} ? 0 : kDeadlineBytes;
  return kItemBytes + key.size() + found.item->value.size() + deadline;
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

const SharedBytes& Table::value_to_overwrite(ByteView key) {
  PROA_ASSERT(find(key).item != nullptr);
  return find_or_insert(KeyView{key}).item.value;
}

void Table::put(ByteView key, Item item, UnixTime deadline) {
  const KeyView wanted{key};
  const std::uint64_t bytes_before = bytes_;
  Record& record = find_or_insert(wanted);
  if (record.deadline != deadline) {
    if (record.deadline != UnixTime{}) due_.erase(record.due);
    record.due = deadline == UnixTime{} ? DueKeys::iterator{} : due_.emplace(deadline, wanted.hash);
  }
  assign(record, std::move(item), deadline);
  if (bytes_before < bytes_)
    free_cleared(kClearedKeysPerKey * (bytes_ - bytes_before) / kItemBytes);
}

void Table::load(ByteView key, Item item, UnixTime deadline) {
  assign(find_or_insert(KeyView{key}), std::move(item), deadline);
}

/// A large tree is built much faster from sorted keys.
void Table::end_load() {
  using Due = std::pair<DueKeys::value_type, Record*>;
  std::vector<Due> all;
  for (const auto& shard : shards_) {
    for (const Shard::Slot& slot : shard->slots) {
      for (const Record::Owner& record : slot.bucket->records()) {
        if (record->deadline == UnixTime{}) continue;
        all.emplace_back(std::pair{record->deadline, record->key().hash}, record.get());
      }
    }
  }
  std::ranges::sort(all, {}, &Due::first);
  for (const auto& [due, record] : all)
    record->due = due_.insert(due_.end(), due);
}

Record& Table::find_or_insert(KeyView key) {
  Shard& shard = writable(shards_[shard_of(key)]);
  if (shard.slots.empty()) shard.slots.push_back({.bucket = std::make_shared<Bucket>()});
  const std::size_t slot = shard.slot_of(key);
  Bucket& bucket = writable(shard.slots[slot].bucket);
  if (Record* const found = bucket.find(key)) return *found;
  Record& record = bucket.insert(key);
  ++shard.keys;
  ++size_;
  bytes_ += memory_of(record);
  if (bucket.size() == Bucket::kKeysMax) shard.split(slot);
  return record;
}

void Table::assign(Record& record, Item item, UnixTime deadline) {
  last_change_ = std::max(last_change_, item.modified);
  bytes_ -= memory_of(record);
  record.item = std::move(item);
  record.deadline = deadline;
  bytes_ += memory_of(record);
}

bool Table::erase(ByteView key) {
  const KeyView wanted{key};
  if (shards_[shard_of(wanted)]->find(wanted) == nullptr) return false;
  Shard& shard = writable(shards_[shard_of(wanted)]);
  const auto slot = shard.slots.begin() + static_cast<std::ptrdiff_t>(shard.slot_of(wanted));
  Bucket& bucket = writable(slot->bucket);
  const Record::Owner record = bucket.remove(wanted);
  bytes_ -= memory_of(*record);
  --shard.keys;
  --size_;
  deleted_.add({.hash = wanted.hash, .modified = record->item.modified});
  if (record->deadline != UnixTime{}) due_.erase(record->due);
  if (bucket.size() == 0) {
    shard.slots.erase(slot);
  } else if (bucket.size() <= Bucket::kKeysMax / 4 && shard.slots.size() > 1) {
    merge_with_next(shard, slot == shard.slots.begin() ? slot : slot - 1);
  }
  return true;
}

/// A bucket with few keys needs as much memory as a full one. Two that would soon be split again
/// stay apart.
void Table::merge_with_next(Shard& shard, std::vector<Shard::Slot>::iterator slot) {
  const auto next = slot + 1;
  if (slot->bucket->size() + next->bucket->size() > Bucket::kKeysMax * 3 / 4) return;
  writable(next->bucket).move_from(0, writable(slot->bucket));
  shard.slots.erase(next);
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
    const UnixTime deadline = due_.begin()->first;
    const std::uint32_t hash = due_.begin()->second;
    const Record* const record = shards_[hash % kShards]->find_from(
        hash, [&](const Record& with_hash) { return with_hash.deadline == deadline; });
    PROA_ASSERT(record != nullptr);
    const std::string key{record->key().text};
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
