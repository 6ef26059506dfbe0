#include "kv/keys/keyspace.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "kv/keys/databases.hpp"
#include "kv/keys/event_collector.hpp"
#include "kv/replies.hpp"

namespace proa::kv {
namespace {

/// Most draws fail only if most keys wait for their removal.
constexpr int kRandomKeyDrawsMax = 100;

Type type_of_event(EventClass kind) {
  if (kind == EventClass::list) return Type::list;
  if (kind == EventClass::sorted_set) return Type::sorted_set;
  return kind == EventClass::stream ? Type::stream : Type::string;
}

bool is_empty_collection(const Record& record) {
  bool is_empty = false;
  record.visit_collection([&](const auto& collection) { is_empty = collection.empty(); });
  return is_empty;
}

}  // namespace

void Keyspace::begin(const Turn& turn) {
  turn_ = turn;
  needs_ = {};
  may_have_changed_ = false;
}

Keyspace::Needs Keyspace::end() {
  if (!turn_.may_change) return needs_;
  close_all();
  databases_.tidy();
  return needs_;
}

void Keyspace::end_inner_command(ReplyWriter& next_reply) {
  end();
  turn_.reply = &next_reply;
}

void Keyspace::select(std::uint8_t database) {
  PROA_ASSERT(database < kDatabases);
  turn_.database = database;
}

const Table& Keyspace::table() const { return databases_[turn_.database]; }

Table& Keyspace::table_to_change() { return databases_.to_change(turn_.database); }

bool Keyspace::may_change() {
  needs_.log |= !turn_.may_change;
  may_have_changed_ = turn_.may_change;
  return turn_.may_change;
}

bool Keyspace::has_passed(UnixTime deadline) const {
  return deadline != UnixTime{} && deadline <= turn_.now;
}

bool Keyspace::is_live(const Record& record) {
  if (record.is_open()) return record.modified() != LogIndex{};
  const bool has_expired = record.has_expired(turn_.now);
  const UnixTime log_time = databases_.now();
  if (turn_.now == log_time) return !has_expired;
  if (has_expired) {
    needs_.later_time |= !record.has_expired(log_time);
  } else if (const Hash* const hash = record.as<Hash>()) {
    needs_.later_time |= hash->has_deadline_between(log_time, turn_.now);
  }
  return !has_expired;
}

const Record* Keyspace::live(KeyView key) {
  const Record* const record = table().find(key);
  return record != nullptr && is_live(*record) ? record : nullptr;
}

void Keyspace::prefetch(std::span<const std::string_view> keys) {
  for (const std::string_view key : keys) {
    if (prefetcher_.takes_keys_of(table())) prefetcher_.add(table(), key);
  }
  prefetcher_.run();
}

const Record* Keyspace::peek(std::string_view key) {
  const Record* const record = live(KeyView{key});
  if (turn_.counts_hits) ++(record == nullptr ? counts_.misses : counts_.hits);
  return record;
}

const Record* Keyspace::find(std::string_view key) {
  const Record* const record = peek(key);
  if (record != nullptr) count_use(*record);
  return record;
}

template <class Collection>
const Collection* Keyspace::read(std::string_view key) {
  static const Collection kEmpty = {};
  const Record* const record = find(key);
  if (record == nullptr) return &kEmpty;
  const Collection* const collection = record->as<Collection>();
  if (collection == nullptr) turn_.reply->wrong_type();
  return collection;
}

std::optional<const Record*> Keyspace::read_string(std::string_view key) {
  const Record* const record = find(key);
  if (record == nullptr || record->type() == Type::string) return record;
  turn_.reply->wrong_type();
  return std::nullopt;
}

/// Removes the key if it has expired, so that the table has only what the command sees.
const Record* Keyspace::find_to_change(KeyView key) {
  const Record* const record = table().find(key);
  if (record == nullptr || record->is_open() || !record->has_expired(turn_.now)) return record;
  erase_expired(key, *record);
  return nullptr;
}

/// The same for a change that ends the use of an open collection.
const Record* Keyspace::find_to_replace(KeyView key) {
  const Record* const record = find_to_change(key);
  if (record == nullptr || !record->is_open()) return record;
  const auto open = std::ranges::find(opens_, record, [](const Open& one) { return one.record; });
  table_to_change().close(*open);
  const bool is_unkept = record->modified() == LogIndex{};
  opens_.erase(open);
  if (is_unkept) table_to_change().erase(key);
  return is_unkept ? nullptr : record;
}

template <class Collection>
Collection* Keyspace::write(std::string_view key) {
  if (!may_change()) return nullptr;
  const KeyView wanted{key};
  const Record* const record = find_to_change(wanted);
  if (record != nullptr && record->type() != Collection::kType) {
    turn_.reply->wrong_type();
    return nullptr;
  }
  if (record != nullptr && record->is_open())
    return const_cast<Record*>(record)->to_change<Collection>();
  Table& to = table_to_change();
  const Table::Opened opened =
      record == nullptr ? to.open_new(wanted, Collection{}) : to.open(wanted);
  opens_.push_back({opened, turn_.database, events_.messages()});
  count_use(*opened.record);
  return opened.record->to_change<Collection>();
}

template const List* Keyspace::read(std::string_view);
template const Set* Keyspace::read(std::string_view);
template const SortedSet* Keyspace::read(std::string_view);
template const Hash* Keyspace::read(std::string_view);
template const Stream* Keyspace::read(std::string_view);
template List* Keyspace::write(std::string_view);
template Set* Keyspace::write(std::string_view);
template SortedSet* Keyspace::write(std::string_view);
template Hash* Keyspace::write(std::string_view);
template Stream* Keyspace::write(std::string_view);

Keyspace::Open* Keyspace::find_open(std::string_view key) {
  const auto found = std::find_if(opens_.rbegin(), opens_.rend(), [&](const Open& one) {
    return one.database == turn_.database && one.record->name() == key;
  });
  return found == opens_.rend() ? nullptr : &*found;
}

/// The event `del` of an empty collection follows the last other event of its key.
void Keyspace::close_all() {
  if (opens_.size() > 1) std::ranges::stable_sort(opens_, {}, &Open::messages_end);
  for (; !opens_.empty(); opens_.pop_back()) {
    const Open& open = opens_.back();
    const std::uint8_t selected = std::exchange(turn_.database, open.database);
    const Record& record = *open.record;
    table_to_change().close(open);
    const bool is_unkept = record.modified() == LogIndex{};
    if (is_unkept || is_empty_collection(record)) {
      table_to_change().erase({record.name(), open.hash});
      const std::size_t first = events_.messages();
      if (!is_unkept) announce(record.name(), EventClass::generic, "del");
      events_.move_messages(first, open.messages_end);
    }
    turn_.database = selected;
  }
}

std::optional<std::span<char>> Keyspace::write_string(std::string_view key, std::size_t bytes_min,
                                                      std::size_t first_changed) {
  if (!may_change()) return std::nullopt;
  PROA_ASSERT(bytes_min <= kStringBytesMax);
  const KeyView wanted{key};
  const Record* const record = find_to_change(wanted);
  if (record != nullptr && record->type() != Type::string) {
    turn_.reply->wrong_type();
    return std::nullopt;
  }
  if (record == nullptr) {
    count_use(table_to_change().put(wanted, std::string_view{}, turn_.index));
    announce(key, EventClass::new_key, "new");
  } else {
    count_use(*record);
  }
  return table_to_change().edit_text(wanted, turn_.index, bytes_min, first_changed);
}

template <class Content>
void Keyspace::replace(std::string_view key, Content content, UnixTime deadline) {
  if (!may_change()) return;
  if (has_passed(deadline)) return static_cast<void>(erase(key));
  const KeyView wanted{key};
  const Record* const old = find_to_replace(wanted);
  const Record& record = table_to_change().put(wanted, std::move(content), turn_.index, deadline);
  count_use(record);
  if (old == nullptr) return announce(key, EventClass::new_key, "new");
  announce(key, EventClass::overwritten, "overwritten");
  if (old->type() == record.type()) return;
  announce(key, EventClass::type_changed, "type_changed");
  events_.changed({turn_.database, key}, old->type(), turn_.origin);
}

void Keyspace::put(std::string_view key, std::string_view text, UnixTime deadline) {
  replace(key, text, deadline);
}

void Keyspace::put(std::string_view key, Value value, UnixTime deadline) {
  const auto type = static_cast<Type>(value.index());
  replace(key, std::move(value), deadline);
  if (turn_.may_change) events_.changed({turn_.database, key}, type, turn_.origin);
}

void Keyspace::update(std::string_view key, std::string_view text) {
  if (!may_change()) return;
  const KeyView wanted{key};
  const Record* const old = find_to_replace(wanted);
  const UnixTime deadline = old == nullptr ? UnixTime{} : old->deadline();
  const Record& record = table_to_change().put(wanted, text, turn_.index, deadline);
  if (old != nullptr) return;
  count_use(record);
  announce(key, EventClass::new_key, "new");
}

void Keyspace::set_deadline(std::string_view key, UnixTime deadline) {
  if (!may_change()) return;
  if (has_passed(deadline)) return static_cast<void>(erase(key));
  if (Open* const open = find_open(key)) keep(*open);
  table_to_change().set_deadline(KeyView{key}, turn_.index, deadline);
}

bool Keyspace::erase(std::string_view key) {
  if (!may_change()) return false;
  const KeyView wanted{key};
  const Record* const record = find_to_replace(wanted);
  if (record == nullptr) return false;
  events_.changed({turn_.database, key}, record->type(), turn_.origin);
  return table_to_change().erase(wanted);
}

void Keyspace::keep(Open& open) {
  if (open.record->modified() != LogIndex{}) return;
  table_to_change().set_modified(*open.record, turn_.index);
  announce(open.record->name(), EventClass::new_key, "new");
}

void Keyspace::announce(std::string_view key, EventClass kind, std::string_view event) {
  events_.announce(settings(), {turn_.database, key}, kind, event);
}

void Keyspace::changed(std::string_view key, EventClass kind, std::string_view event) {
  if (!may_change()) return;
  Open* const open = find_open(key);
  if (open != nullptr) {
    keep(*open);
    table_to_change().set_modified(*open->record, turn_.index);
  }
  if (kind == EventClass::evicted) ++counts_.evicted_keys;
  events_.changed({turn_.database, key}, type_of_event(kind), turn_.origin);
  announce(key, kind, event);
  if (open != nullptr) open->messages_end = events_.messages();
}

void Keyspace::notify(std::string_view key, EventClass kind, std::string_view event) {
  if (!may_change()) return;
  if (Open* const open = find_open(key)) keep(*open);
  // A client that waits must see that its group is gone, or has another last id.
  if (events_.interest().collections)
    events_.changed({turn_.database, key}, type_of_event(kind), turn_.origin);
  announce(key, kind, event);
}

std::int64_t Keyspace::version_of(std::string_view key) {
  const KeyView wanted{key};
  if (live(wanted) == nullptr) needs_.later_time |= !table().remembers_deletions();
  return table().version_of(wanted, turn_.now);
}

bool Keyspace::is_unchanged(std::string_view key, std::int64_t version) {
  const KeyView wanted{key};
  live(wanted);
  return table().is_unchanged(wanted, version, turn_.now);
}

void Keyspace::erase_expired(KeyView key, const Record& record) {
  events_.changed({turn_.database, key.text}, record.type(), 0);
  if (has_passed(record.deadline())) {
    ++counts_.expired_keys;
    announce(key.text, EventClass::expired, "expired");
  } else {
    counts_.expired_fields += record.as<Hash>()->size();
    announce(key.text, EventClass::hash, "hexpired");
    announce(key.text, EventClass::generic, "del");
  }
  table_to_change().erase(key);
}

void Keyspace::erase_due(std::size_t count_max) {
  for (std::size_t erased = 0; erased < count_max; ++erased) {
    const Record* const record = table().due_key(turn_.now);
    if (record == nullptr) break;
    erase_expired(KeyView{record->name()}, *record);
  }
  for (std::size_t erased = 0; erased < count_max;) {
    const Record* const record = table().due_hash(turn_.now);
    if (record == nullptr) break;
    erased += erase_due_fields(*record, count_max - erased);
  }
}

/// Returns the work, which is at least 1.
std::size_t Keyspace::erase_due_fields(const Record& record, std::size_t fields_max) {
  const KeyView key{record.name()};
  if (record.has_expired(turn_.now)) {
    erase_expired(key, record);
    return 1;
  }
  const Table::Opened opened = table_to_change().open(key);
  const std::size_t erased = opened.record->to_change<Hash>()->erase_due(turn_.now, fields_max);
  table_to_change().set_modified(*opened.record, turn_.index);
  table_to_change().close(opened);
  counts_.expired_fields += erased;
  events_.changed({turn_.database, key.text}, Type::hash, 0);
  announce(key.text, EventClass::hash, "hexpired");
  return std::max<std::size_t>(erased, 1);
}

std::uint64_t Keyspace::size() const { return table().size(); }

std::uint64_t Keyspace::scan(std::uint64_t cursor, std::uint64_t count,
                             Fn<void(const Record&)> visit) {
  std::uint64_t seen = 0;
  std::uint32_t last_hash = 0;
  std::uint64_t next = 0;
  table().shards().visit_from(cursor, [&](std::uint32_t hash, const Record& record) {
    // Keys with the same hash have the same position, so one step returns all of them.
    if (seen >= std::max<std::uint64_t>(count, 1) && hash != last_hash) {
      next = Shards::position_of(hash);
      return false;
    }
    ++seen;
    last_hash = hash;
    if (is_live(record)) visit(record);
    return true;
  });
  return next;
}

const Record* Keyspace::random_key(Random& random) {
  if (size() == 0) return nullptr;
  for (int draw = 0; draw < kRandomKeyDrawsMax; ++draw) {
    const Record& record = table().shards().at(random.below(size()));
    if (is_live(record)) return &record;
  }
  const Record* found = nullptr;
  table().shards().visit_from(0, [&](std::uint32_t, const Record& record) {
    if (is_live(record)) found = &record;
    return found == nullptr;
  });
  return found;
}

void Keyspace::clear() {
  if (!may_change()) return;
  close_all();
  events_.replaced_keys();
  if (size() > 0) table_to_change().clear();
}

void Keyspace::swap_with(std::uint8_t other_database) {
  if (!may_change()) return;
  PROA_ASSERT(other_database < kDatabases);
  close_all();
  events_.replaced_keys();
  table_to_change().swap_keys(databases_.to_change(other_database), turn_.index);
}

Garbage& Keyspace::garbage() { return table_to_change().cleared().garbage(); }

const Settings& Keyspace::settings() const { return *databases_.settings; }

void Keyspace::set_settings(Settings settings) {
  if (may_change()) databases_.settings = std::make_shared<const Settings>(std::move(settings));
}

const Definitions& Keyspace::definitions() const { return databases_.definitions; }

Definitions* Keyspace::definitions_to_change() {
  return may_change() ? &databases_.definitions : nullptr;
}

bool Keyspace::is_following() const { return databases_.is_following(); }

void Keyspace::publish(std::string_view channel, std::string_view text, bool is_sharded) {
  if (may_change()) events_.publish(channel, text, is_sharded);
}

}  // namespace proa::kv
