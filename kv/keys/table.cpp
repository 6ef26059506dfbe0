#include "kv/keys/table.hpp"

#include <algorithm>
#include <utility>

#include "kv/keys/journal.hpp"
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

Shared<Record> TableKeys::exchange(KeyView key, Shared<Record>* place, Shared<Record> record) {
  const Record* const old = place == nullptr ? nullptr : place->get();
  bytes += record->bytes();
  due_keys.change(key.hash, old == nullptr ? UnixTime{} : old->deadline(), record->deadline());
  due_hashes.change(key.hash, old == nullptr ? UnixTime{} : old->first_field_deadline(),
                    record->first_field_deadline());
  if (old == nullptr) {
    shards.writable_shard_of(key.hash).insert(key.hash, std::move(record));
    ++size;
    return {};
  }
  PROA_ASSERT(!old->is_open());
  bytes -= old->bytes();
  return std::exchange(*place, std::move(record));
}

Shared<Record> TableKeys::remove(KeyView key) {
  Shared<Record> record = shards.writable_shard_of(key.hash).remove(key);
  PROA_ASSERT(!record->is_open());
  bytes -= record->bytes();
  --size;
  due_keys.change(key.hash, record->deadline(), {});
  due_hashes.change(key.hash, record->first_field_deadline(), {});
  return record;
}

Shared<Record>* Table::place_of(KeyView key) {
  return keys_.shards.writable_shard_of(key.hash).place_of(key);
}

void Table::count_bytes(std::uint64_t before, std::uint64_t after) {
  keys_.bytes += after - before;
  if (after > before) added_bytes_ += after - before;
}

Record& Table::stamp(Record& record, LogIndex index) {
  record.set_modified(index);
  last_change_ = std::max(last_change_, index);
  return record;
}

void Table::set_modified(Record& open_record, LogIndex index) { stamp(open_record, index); }

bool Table::may_change_in_place(KeyView key, const Shared<Record>& record) const {
  return record.is_alone() && (journal_ == nullptr || journal_->has(key));
}

Record& Table::install(KeyView key, Shared<Record>* place, Shared<Record> record) {
  Record& fresh = *record;
  added_bytes_ += fresh.bytes();
  Shared<Record> old = keys_.exchange(key, place, std::move(record));
  if (old) {
    fresh.usage() = old->usage();
    fresh.set_modified(old->modified());
  }
  retire(key, std::move(old));
  return fresh;
}

/// `old` is empty for a new key.
void Table::retire(KeyView key, Shared<Record> old) {
  if (journal_ != nullptr) journal_->keep(key, old);
  if (old) replaced_.push_back(std::move(old));
}

const Record& Table::put(KeyView key, std::string_view text, LogIndex index, UnixTime deadline) {
  Shared<Record>* const place = place_of(key);
  if (place != nullptr && may_change_in_place(key, *place)) {
    Record& record = **place;
    const UnixTime before = record.deadline();
    if (record.set_text(text, deadline)) {
      keys_.due_keys.change(key.hash, before, deadline);
      return stamp(record, index);
    }
  }
  if (journal_ != nullptr && place != nullptr) journal_->count_replaced(key, **place);
  return stamp(install(key, place, Record::make(key.text, text, deadline)), index);
}

const Record& Table::put(KeyView key, Value value, LogIndex index, UnixTime deadline) {
  Shared<Record> record = Record::make(key.text, std::move(value), deadline);
  Shared<Record>* const place = place_of(key);
  if (journal_ != nullptr && place != nullptr) journal_->count_replaced(key, **place);
  return stamp(install(key, place, std::move(record)), index);
}

void Table::set_deadline(KeyView key, LogIndex index, UnixTime deadline) {
  Shared<Record>* const place = place_of(key);
  PROA_ASSERT(place != nullptr);
  const UnixTime before = (*place)->deadline();
  if (may_change_in_place(key, *place) && (*place)->set_deadline(deadline)) {
    keys_.due_keys.change(key.hash, before, deadline);
  } else {
    install(key, place, (*place)->copy(deadline));
  }
  stamp(**place, index);
}

std::span<char> Table::edit_text(KeyView key, LogIndex index, std::size_t bytes_min,
                                 std::size_t first_changed) {
  Shared<Record>* const place = place_of(key);
  PROA_ASSERT(place != nullptr && (*place)->type() == Type::string);
  const std::size_t old_size = (*place)->text().size();
  const auto extend = [&] {
    const std::uint64_t before = (*place)->bytes();
    const std::size_t idle_owners = journal_ == nullptr ? 0 : journal_->owners_of((*place)->text());
    const bool has_room = (*place)->extend_text(bytes_min, idle_owners);
    count_bytes(before, (*place)->bytes());
    return has_room;
  };
  if (!may_change_in_place(key, *place) || !extend()) {
    install(key, place, (*place)->copy((*place)->deadline(), bytes_min));
    const bool has_room = extend();
    PROA_ASSERT(has_room);
  }
  const std::span<char> text = stamp(**place, index).text_to_change();
  if (journal_ != nullptr) journal_->keep_bytes(text.first(old_size), first_changed, bytes_min);
  return text;
}

Table::Opened Table::open(KeyView key) {
  Shared<Record>* const place = place_of(key);
  PROA_ASSERT(place != nullptr && (*place)->type() != Type::string && !(*place)->is_open());
  if (!may_change_in_place(key, *place)) {
    const std::uint64_t added = added_bytes_;  // the copy shares all nodes
    install(key, place, (*place)->copy((*place)->deadline()));
    added_bytes_ = added;
  }
  Record& record = **place;
  record.set_open(true);
  return {&record, key.hash, record.bytes(), record.first_field_deadline()};
}

Table::Opened Table::open_new(KeyView key, Value empty) {
  Record& record = install(key, nullptr, Record::make(key.text, std::move(empty), {}));
  record.set_open(true);
  return {&record, key.hash, record.bytes(), {}};
}

void Table::close(const Opened& opened) {
  opened.record->set_open(false);
  count_bytes(opened.bytes, opened.record->bytes());
  keys_.due_hashes.change(opened.hash, opened.field_deadline,
                          opened.record->first_field_deadline());
}

bool Table::load(Shared<Record> record) {
  const KeyView key{record->name()};
  if (find(key) != nullptr) return false;
  last_change_ = std::max(last_change_, record->modified());
  keys_.bytes += record->bytes();
  ++keys_.size;
  keys_.shards.writable_shard_of(key.hash).insert(key.hash, std::move(record));
  return true;
}

void Table::end_load() {
  std::vector<Deadlines::Due> keys;
  std::vector<Deadlines::Due> hashes;
  keys_.shards.visit_from(0, [&](std::uint32_t hash, const Record& record) {
    if (record.deadline() != UnixTime{}) keys.push_back({record.deadline(), hash});
    const UnixTime of_field = record.first_field_deadline();
    if (of_field != UnixTime{}) hashes.push_back({of_field, hash});
    return true;
  });
  keys_.due_keys = Deadlines{std::move(keys)};
  keys_.due_hashes = Deadlines{std::move(hashes)};
}

bool Table::erase(KeyView key) {
  if (find(key) == nullptr) return false;
  Shared<Record> record = keys_.remove(key);
  if (journal_ != nullptr) journal_->keep_deleted(key.hash);
  deleted_.add({.hash = key.hash, .modified = record->modified()});
  retire(key, std::move(record));
  return true;
}

void Table::clear() {
  if (keys_.size == 0) return;
  if (journal_ != nullptr) journal_->keep_all(keys_);
  TableKeys old = std::exchange(keys_, {});
  cleared_.add(std::move(old.shards));
  old.due_keys.clear(cleared_.garbage());
  old.due_hashes.clear(cleared_.garbage());
  if (last_change_ > deleted_.forgotten()) forget_deleted(last_change_);
}

void Table::swap_keys(Table& other, LogIndex index) {
  if (this == &other || (keys_.size == 0 && other.keys_.size == 0)) return;
  if (journal_ != nullptr) journal_->swap_keys(*other.journal_);
  std::swap(keys_, other.keys_);
  for (Table* const table : {this, &other}) {
    table->swapped_at_ = index;
    table->remember_deletions(index);
  }
}

void Table::forget_deleted(LogIndex index) {
  if (journal_ != nullptr) journal_->keep_all_deleted();
  deleted_.forget(index);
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
  return earlier_deadline(keys_.due_keys.first(), keys_.due_hashes.first());
}

const Record& Table::expiring_at(std::uint64_t rank) const {
  return record_of(keys_.shards, keys_.due_keys[rank], &Record::deadline);
}

const Record* Table::due_hash(UnixTime time) const {
  if (!keys_.due_hashes.is_due(time)) return nullptr;
  return &record_of(keys_.shards, keys_.due_hashes[0], &Record::first_field_deadline);
}

std::size_t Table::erase_due(UnixTime time, std::size_t keys_max) {
  std::size_t erased = 0;
  for (; erased < keys_max && keys_.due_keys.is_due(time); ++erased)
    erase(KeyView{expiring_at(0).name()});
  expired_ += erased;
  return erased;
}

void Table::remember_deletions(LogIndex index) {
  last_change_ = std::max(last_change_, index);
  forget_deleted(index);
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
