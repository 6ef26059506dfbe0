#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "kv/data/value.hpp"
#include "kv/definitions.hpp"
#include "kv/events.hpp"
#include "kv/keys/prefetcher.hpp"
#include "kv/keys/record.hpp"
#include "kv/keys/table.hpp"
#include "kv/settings.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {

class Databases;
class EventCollector;
class ReplyWriter;

/// The data as one command sees it. A key whose deadline has passed is absent. All records and
/// collections stay valid until the command ends, but one that is read before a change of its key
/// may show either state. A string may be overwritten in place: reply its old text first.
///
/// In a read no function changes anything: `write` gives nullptr, and the read ends with
/// Replies::End::needs_log.
class Keyspace {
 public:
  /// In an entry the time of the log. In a read it may be later.
  UnixTime now() const { return turn_.now; }
  std::uint8_t database() const { return turn_.database; }
  void select(std::uint8_t database);  ///< until the command ends
  /// For a command that runs others: ends one of them, so that the next may begin.
  void end_inner_command(ReplyWriter& next_reply);

  void prefetch(std::span<const std::string_view> keys);  ///< makes their next lookups faster
  /// nullptr: there is no such key. It counts as a use of the key; `peek` does not.
  const Record* find(std::string_view key);
  const Record* peek(std::string_view key);
  /// An empty one for an absent key. nullptr: the key has another type, and the reply is written.
  template <class Collection>
  const Collection* read(std::string_view key);
  /// The same, to be changed; a second call for a key gives the same collection. When the command
  /// ends, a collection that is empty is deleted, and a new one is kept only after changed().
  template <class Collection>
  Collection* write(std::string_view key);
  /// nullptr inside: there is no such key. Nothing: it has another type, and the reply is written.
  std::optional<const Record*> read_string(std::string_view key);
  /// The bytes of a string, to be changed. Zeros extend it to `bytes_min`, also for an absent key.
  /// Only those from `first_changed` to before `bytes_min` may change, or a draft would not take
  /// the change back. Repeated growth copies little. Valid until the next change of the key.
  /// Nothing: as above.
  std::optional<std::span<char>> write_string(std::string_view key, std::size_t bytes_min,
                                              std::size_t first_changed);

  // These replace a value of any type. With UnixTime{} the key does not expire; with a deadline
  // that has passed it is deleted.
  void put(std::string_view key, std::string_view text, UnixTime deadline = {});
  void put(std::string_view key, Value value, UnixTime deadline = {});  ///< not empty
  /// Changes a string or makes one, as INCR does: the deadline stays, and no event `overwritten`.
  void update(std::string_view key, std::string_view text);
  void set_deadline(std::string_view key, UnixTime deadline);  ///< the key exists
  bool erase(std::string_view key);

  /// A command calls this after each change for which Redis has an event, with its name. WATCH,
  /// clients that wait and CLIENT TRACKING then see the change. The keyspace itself adds the events
  /// `new`, `overwritten`, `type_changed`, `expired`, `hexpired`, and `del` of an empty collection.
  void changed(std::string_view key, EventClass kind, std::string_view event);
  /// The same, but WATCH and CLIENT TRACKING see no change, as for a group of a stream.
  void notify(std::string_view key, EventClass kind, std::string_view event);
  /// For WATCH: differs after each change of the key, also of an absent one.
  std::int64_t version_of(std::string_view key);

  std::uint64_t size() const;  ///< with expired keys that are not removed yet
  /// Calls `visit` for the keys of about `count` places from `cursor` on, and returns the next
  /// cursor, 0 at the end. A key that exists during a whole scan is visited, on whichever servers.
  std::uint64_t scan(std::uint64_t cursor, std::uint64_t count, Fn<void(const Record&)> visit);
  const Record* random_key(Random& random);  ///< nullptr only if there is none
  void clear();                              ///< this database
  void swap_with(std::uint8_t other_database);

  Garbage& garbage();  ///< for ranges that a command erases
  const Settings& settings() const;
  void set_settings(Settings settings);
  const Definitions& definitions() const;
  Definitions* definitions_to_change();  ///< nullptr in a read
  bool is_following() const;             ///< see kFollowing
  void publish(std::string_view channel, std::string_view text, bool is_sharded);
  // For OBJECT. They differ between the servers, so only replies may depend on them.
  std::int64_t idle_seconds(const Record& record) const {
    return record.usage().idle_seconds(now());
  }
  std::int64_t frequency(const Record& record) const { return record.usage().frequency(now()); }

  // The rest is for the code that runs commands.

  /// What holds for one command.
  struct Turn {
    LogIndex index = {};  ///< 0 in a read
    UnixTime now = {};
    std::uint64_t origin = 0;  ///< see Batch::origin
    std::uint8_t database = 0;
    bool may_change = false;
    bool counts_hits = false;
    ReplyWriter* reply = nullptr;
  };
  /// Why the reply of a read must not be used.
  struct Needs {
    bool log = false;         ///< it has asked to change something
    bool later_time = false;  ///< it needs an entry before it, see Store::Reader::answer
  };
  struct Counts {
    std::uint64_t hits = 0;
    std::uint64_t misses = 0;
    std::uint64_t expired_keys = 0;
    std::uint64_t expired_fields = 0;
    std::uint64_t evicted_keys = 0;
  };

  Keyspace(Databases& databases, EventCollector& events) : databases_(databases), events_(events) {}
  void begin(const Turn& turn);
  Needs end();
  bool may_have_changed() const { return may_have_changed_; }  ///< since `begin`
  bool is_unchanged(std::string_view key, std::int64_t version);
  /// Removes at most so many expired keys, and as many fields, the earliest first.
  void erase_due(std::size_t count_max);
  const Counts& counts() const { return counts_; }

 private:
  /// A collection that `write` has given. A new one has no Record::modified until it is kept.
  struct Open : Table::Opened {
    std::uint8_t database = 0;
    std::size_t messages_end = 0;  ///< after its last event
  };

  const Table& table() const;
  Table& table_to_change();
  bool may_change();
  bool has_passed(UnixTime deadline) const;
  bool is_live(const Record& record);
  const Record* live(KeyView key);
  void count_use(const Record& record) { record.usage().count(turn_.now, usage_random_); }
  const Record* find_to_change(KeyView key);
  const Record* find_to_replace(KeyView key);
  template <class Content>
  void replace(std::string_view key, Content content, UnixTime deadline);
  Open* find_open(std::string_view key);
  void keep(Open& open);
  void close_all();
  void announce(std::string_view key, EventClass kind, std::string_view event);
  void erase_expired(KeyView key, const Record& record);
  std::size_t erase_due_fields(const Record& record, std::size_t fields_max);

  Databases& databases_;
  EventCollector& events_;
  Turn turn_ = {};
  Needs needs_ = {};
  bool may_have_changed_ = false;
  std::vector<Open> opens_ = {};
  Counts counts_ = {};
  Prefetcher prefetcher_ = {};
  Random usage_random_{0};
};

}  // namespace proa::kv
