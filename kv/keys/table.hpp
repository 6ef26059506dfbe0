#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "kv/keys/cleared_keys.hpp"
#include "kv/keys/deadlines.hpp"
#include "kv/keys/deleted_keys.hpp"
#include "kv/keys/shard.hpp"

namespace proa::kv {

/// The table at one moment. Threads: one at a time; the table may change meanwhile.
struct TableImage {
  Shards shards = {};
  std::uint64_t size = 0;
  DeletedKeys deleted = {};
  LogIndex swapped_at = {};

  /// As a table that was never changed.
  bool is_blank() const {
    return size == 0 && deleted.keys().empty() && deleted.forgotten() == LogIndex{};
  }
};

/// What FLUSHDB removes from a table, and what SWAPDB exchanges.
struct TableKeys {
  Shards shards = {};
  std::uint64_t size = 0;
  std::uint64_t bytes = 0;
  Deadlines due_keys = {};
  Deadlines due_hashes = {};  ///< the first deadline of the fields of each

  /// `place` has the old record of the key, which is returned. It is nullptr for a new key.
  Shared<Record> exchange(KeyView key, Shared<Record>* place, Shared<Record> record);
  Shared<Record> remove(KeyView key);  ///< the key exists
};

class Journal;
class TableJournal;

/// The keys of one database, with their values and deadlines.
///
/// A record that was found stays valid until tidy(), also if its key is replaced or erased. But a
/// string may be overwritten in place. Threads: one at a time.
class Table {
 public:
  /// A collection that is being changed in place, and what the table has counted for it.
  struct Opened {
    Record* record = nullptr;
    std::uint32_t hash = 0;
    std::uint64_t bytes = 0;
    UnixTime field_deadline = {};
  };

  /// Also finds a key whose deadline has passed, until it is erased. nullptr: there is no such key.
  const Record* find(KeyView key) const { return keys_.shards.find(key); }
  const Shards& shards() const { return keys_.shards; }
  std::uint64_t size() const { return keys_.size; }
  std::uint64_t bytes() const { return keys_.bytes; }  ///< an estimate of the memory in use
  TableImage image() const { return {keys_.shards, keys_.size, deleted_, swapped_at_}; }

  // `index` is that of the entry. With UnixTime{} as its deadline the key does not expire. A
  // deadline that has passed is stored like any other.
  const Record& put(KeyView key, std::string_view text, LogIndex index, UnixTime deadline = {});
  const Record& put(KeyView key, Value value, LogIndex index, UnixTime deadline = {});
  void set_deadline(KeyView key, LogIndex index, UnixTime deadline);  ///< the key exists
  /// The bytes of a string that exists, to be changed. Zeros extend it to `bytes_min`. Only those
  /// from `first_changed` to before `bytes_min` may change.
  std::span<char> edit_text(KeyView key, LogIndex index, std::size_t bytes_min,
                            std::size_t first_changed = 0);
  bool erase(KeyView key);
  void clear();  ///< quick: free_cleared and tidy free the memory later
  /// Exchanges the keys. For WATCH all keys count as changed, also absent ones.
  void swap_keys(Table& other, LogIndex index);

  /// The key is a collection. Until close, only set_modified and set_deadline may change it.
  Opened open(KeyView key);
  /// The same for a new key. Unless set_modified is called, WATCH does not see it.
  Opened open_new(KeyView key, Value empty);
  void set_modified(Record& open_record, LogIndex index);
  void close(const Opened& opened);

  /// As put, for the many keys of a snapshot; false if the key exists. Until end_load, the table
  /// has no other change.
  bool load(Shared<Record> record);
  void end_load();

  /// Call it after each command. It frees replaced records, and more cleared memory than the
  /// command has added: the memory of a table that is filled again must not double. Returns the
  /// number for free_cleared of other tables, whose keys the new ones may succeed.
  std::size_t tidy() { return replaced_.empty() && added_bytes_ == 0 ? 0 : free_replaced(); }
  void free_cleared(std::size_t keys) {
    if (!cleared_.empty()) cleared_.free(keys);
  }
  ClearedKeys& cleared() { return cleared_; }

  /// Of keys and fields, or a past one while memory waits to be freed. UnixTime{}: there is none.
  UnixTime next_deadline() const;
  std::uint64_t expiring() const { return keys_.due_keys.size(); }  ///< keys that have a deadline
  const Record& expiring_at(std::uint64_t rank) const;              ///< the earliest first
  bool has_due(UnixTime time) const {
    return keys_.due_keys.is_due(time) || keys_.due_hashes.is_due(time);
  }
  /// The key with the earliest deadline, if that is at or before `time`; otherwise nullptr.
  const Record* due_key(UnixTime time) const {
    return keys_.due_keys.is_due(time) ? &expiring_at(0) : nullptr;
  }
  const Record* due_hash(UnixTime time) const;  ///< the same for the deadlines of fields
  /// Erases due keys, the earliest first, and at most `keys_max`. Returns how many.
  std::size_t erase_due(UnixTime time, std::size_t keys_max);
  std::uint64_t expired() const { return expired_; }  ///< keys that erase_due has erased

  /// Begins to remember deletions. `index` is that of an entry before all later changes.
  void remember_deletions(LogIndex index);
  bool remembers_deletions() const { return deleted_.is_on(); }
  void add_deleted(DeletedKeys::Key key);
  void set_swapped_at(LogIndex index) { swapped_at_ = index; }
  /// For WATCH: when the key was changed; if it is absent at `now`, minus the last change of any.
  std::int64_t version_of(KeyView key, UnixTime now) const;
  bool is_unchanged(KeyView key, std::int64_t version, UnixTime now) const;

 private:
  friend Journal;
  friend TableJournal;

  Shared<Record>* place_of(KeyView key);
  bool may_change_in_place(KeyView key, const Shared<Record>& record) const;
  /// `place` is nullptr for a new key.
  Record& install(KeyView key, Shared<Record>* place, Shared<Record> record);
  void retire(KeyView key, Shared<Record> old);
  void forget_deleted(LogIndex index);
  Record& stamp(Record& record, LogIndex index);
  void count_bytes(std::uint64_t before, std::uint64_t after);
  std::size_t free_replaced();

  TableKeys keys_ = {};
  std::uint64_t added_bytes_ = 0;  ///< since tidy
  std::uint64_t expired_ = 0;
  std::vector<Shared<Record>> replaced_ = {};
  LogIndex last_change_ = {};
  LogIndex swapped_at_ = {};
  DeletedKeys deleted_ = {};
  ClearedKeys cleared_ = {};
  TableJournal* journal_ = nullptr;  ///< only in a draft
};

}  // namespace proa::kv
