#include "kv/keys/table.hpp"

#include <algorithm>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::kv {
namespace {

/// For so many added bytes one cleared key is freed, which has several times as many.
constexpr std::uint64_t kAddedBytesPerClearedKey = 16;
/// RENAME adds the bytes of a large collection in no time.
constexpr std::uint64_t kClearedKeysPerCommandMax = std::uint64_t{1} << 18;
constexpr std::size_t kReplacedCapacityMax = 1024;

/// The first record that belongs to an item of Deadlines.
const Record& record_of(const Shards& shards, Deadlines::Due due,
                        UnixTime (Record::*deadline_of)() const) {
  const Record* found = nullptr;
  shards.shard_of(due.hash)->visit_from(due.hash, [&](std::uint32_t, const Record& record) {
    if ((record.*deadline_of)() == due.deadline) found = &record;
    return found == nullptr;
  });
  PROA_ASSERT(found != nullptr);
  return *found;
}

}  // namespace

Shared<Record>* Table::place_of(KeyView key) {
  return shards_.writable_shard_of(key.hash).place_of(key);
}

void Table::count_bytes(std::uint64_t before, std::uint64_t after) {
  bytes_ += after - before;
  if (after > before) added_bytes_ += after - before;
}

Record& Table::stamp(Record& record, LogIndex index) {
  record.set_modified(index);
  last_change_ = std::max(last_change_, index);
  return record;
}

void Table::set_modified(Record& open_record, LogIndex index) { stamp(open_record, index); }

Record& Table::install(std::uint32_t hash, Shared<Record>* place, Shared<Record> record) {
  Record& fresh = *record;
  const Record* const old = place == nullptr ? nullptr : place->get();
  count_bytes(0, fresh.bytes());
  due_keys_.change(hash, old == nullptr ? UnixTime{} : old->deadline(), fresh.deadline());
  due_hashes_.change(hash, old == nullptr ? UnixTime{} : old->first_field_deadline(),
                     fresh.first_field_deadline());
  if (old == nullptr) {
    shards_.writable_shard_of(hash).insert(hash, std::move(record));
    ++size_;
    return fresh;
  }
  PROA_ASSERT(!old->is_open());
  bytes_ -= old->bytes();
  fresh.usage() = old->usage();
  fresh.set_modified(old->modified());
  replaced_.push_back(std::exchange(*place, std::move(record)));
  return fresh;
}

const Record& Table::put(KeyView key, std::string_view text, LogIndex index, UnixTime deadline) {
  Shared<Record>* const place = place_of(key);
  if (place != nullptr && place->is_alone()) {
    Record& record = **place;
    const UnixTime before = record.deadline();
    if (record.set_text(text, deadline)) {
      due_keys_.change(key.hash, before, deadline);
      return stamp(record, index);
    }
  }
  return stamp(install(key.hash, place, Record::make(key.text, text, deadline)), index);
}

const Record& Table::put(KeyView key, Value value, LogIndex index, UnixTime deadline) {
  Shared<Record> record = Record::make(key.text, std::move(value), deadline);
  return stamp(install(key.hash, place_of(key), std::move(record)), index);
}

void Table::set_deadline(KeyView key, LogIndex index, UnixTime deadline) {
  Shared<Record>* const place = place_of(key);
  PROA_ASSERT(place != nullptr);
  const UnixTime before = (*place)->deadline();
  if (place->is_alone() && (*place)->set_deadline(deadline)) {
    due_keys_.change(key.hash, before, deadline);
  } else {
    install(key.hash, place, (*place)->copy(deadline));
  }
  stamp(**place, index);
}

std::span<char> Table::edit_text(KeyView key, LogIndex index, std::size_t bytes_min) {
  Shared<Record>* const place = place_of(key);
  PROA_ASSERT(place != nullptr && (*place)->type() == Type::string);
  const auto extend = [&] {
    const std::uint64_t before = (*place)->bytes();
    const bool has_room = (*place)->extend_text(bytes_min);
    count_bytes(before, (*place)->bytes());
    return has_room;
  };
  if (!place->is_alone() || !extend()) {
    install(key.hash, place, (*place)->copy((*place)->deadline(), bytes_min));
    const bool has_room = extend();
    PROA_ASSERT(has_room);
  }
  return stamp(**place, index).text_to_change();
}

Table::Opened Table::open(KeyView key) {
  Shared<Record>* const place = place_of(key);
  PROA_ASSERT(place != nullptr && (*place)->type() != Type::string && !(*place)->is_open());
  if (!place->is_alone()) {
    const std::uint64_t added = added_bytes_;  // the copy shares all nodes
    install(key.hash, place, (*place)->copy((*place)->deadline()));
    added_bytes_ = added;
  }
  Record& record = **place;
  record.set_open(true);
  return {&record, key.hash, record.bytes(), record.first_field_deadline()};
}

Table::Opened Table::open_new(KeyView key, Value empty) {
  Record& record = install(key.hash, nullptr, Record::make(key.text, std::move(empty), {}));
  record.set_open(true);
  return {&record, key.hash, record.bytes(), {}};
}

void Table::close(const Opened& opened) {
  opened.record->set_open(false);
  count_bytes(opened.bytes, opened.record->bytes());
  due_hashes_.change(opened.hash, opened.field_deadline, opened.record->first_field_deadline());
}

bool Table::load(Shared<Record> record) {
  const KeyView key{record->name()};
  if (find(key) != nullptr) return false;
  last_change_ = std::max(last_change_, record->modified());
  bytes_ += record->bytes();
  ++size_;
  shards_.writable_shard_of(key.hash).insert(key.hash, std::move(record));
  return true;
}

void Table::end_load() {
  std::vector<Deadlines::Due> keys;
  std::vector<Deadlines::Due> hashes;
  shards_.visit_from(0, [&](std::uint32_t hash, const Record& record) {
    if (record.deadline() != UnixTime{}) keys.push_back({record.deadline(), hash});
    const UnixTime of_field = record.first_field_deadline();
    if (of_field != UnixTime{}) hashes.push_back({of_field, hash});
    return true;
  });
  due_keys_ = Deadlines{std::move(keys)};
  due_hashes_ = Deadlines{std::move(hashes)};
}

bool Table::erase(KeyView key) {
  if (find(key) == nullptr) return false;
  Shared<Record> record = shards_.writable_shard_of(key.hash).remove(key);
  PROA_ASSERT(!record->is_open());
  bytes_ -= record->bytes();
  --size_;
  deleted_.add({.hash = key.hash, .modified = record->modified()});
  due_keys_.change(key.hash, record->deadline(), {});
  due_hashes_.change(key.hash, record->first_field_deadline(), {});
  replaced_.push_back(std::move(record));
  return true;
}

void Table::clear() {
  if (size_ == 0) return;
  cleared_.add(std::exchange(shards_, {}));
  due_keys_.clear(cleared_.garbage());
  due_hashes_.clear(cleared_.garbage());
  if (last_change_ > deleted_.forgotten()) deleted_.forget(last_change_);
  size_ = 0;
  bytes_ = 0;
}

void Table::swap_keys(Table& other, LogIndex index) {
  if (this == &other || (size_ == 0 && other.size_ == 0)) return;
  std::swap(shards_, other.shards_);
  std::swap(size_, other.size_);
  std::swap(bytes_, other.bytes_);
  std::swap(due_keys_, other.due_keys_);
  std::swap(due_hashes_, other.due_hashes_);
  for (Table* const table : {this, &other}) {
    table->swapped_at_ = index;
    table->remember_deletions(index);
  }
}

std::size_t Table::free_replaced() {
  for (Shared<Record>& record : replaced_)
    cleared_.add(std::move(record));
  replaced_.clear();
  if (replaced_.capacity() > kReplacedCapacityMax) replaced_.shrink_to_fit();
  const auto keys = static_cast<std::size_t>(std::min(
      std::exchange(added_bytes_, 0) / kAddedBytesPerClearedKey, kClearedKeysPerCommandMax));
  free_cleared(keys);
  return keys;
}

UnixTime Table::next_deadline() const {
  if (!cleared_.empty()) return UnixTime{1};
  return earlier_deadline(due_keys_.first(), due_hashes_.first());
}

const Record& Table::expiring_at(std::uint64_t rank) const {
  return record_of(shards_, due_keys_[rank], &Record::deadline);
}

const Record* Table::due_hash(UnixTime time) const {
  if (!due_hashes_.is_due(time)) return nullptr;
  return &record_of(shards_, due_hashes_[0], &Record::first_field_deadline);
}

std::size_t Table::erase_due(UnixTime time, std::size_t keys_max) {
  std::size_t erased = 0;
  for (; erased < keys_max && due_keys_.is_due(time); ++erased)
    erase(KeyView{expiring_at(0).name()});
  expired_ += erased;
  return erased;
}

void Table::remember_deletions(LogIndex index) {
  last_change_ = std::max(last_change_, index);
  deleted_.forget(index);
}

void Table::add_deleted(DeletedKeys::Key key) {
  last_change_ = std::max(last_change_, key.modified);
  deleted_.add(key);
}

std::int64_t Table::version_of(KeyView key, UnixTime now) const {
  const Record* const record = find(key);
  if (record == nullptr || record->has_expired(now))
    return -static_cast<std::int64_t>(last_change_.value);
  return static_cast<std::int64_t>(std::max(record->modified(), swapped_at_).value);
}

bool Table::is_unchanged(KeyView key, std::int64_t version, UnixTime now) const {
  const Record* const record = find(key);
  if (record != nullptr && !record->has_expired(now)) {
    // A field that waits for its removal may have expired after WATCH.
    const UnixTime of_field = record->first_field_deadline();
    return version == version_of(key, now) && (of_field == UnixTime{} || of_field > now);
  }
  const bool has_existed = version > 0;
  if (has_existed) return false;
  const LogIndex watched_at{0 - static_cast<std::uint64_t>(version)};
  if (record == nullptr) return deleted_.modified(key.hash) <= watched_at;
  return std::max(record->modified(), swapped_at_) <= watched_at;
}

}  // namespace proa::kv
