#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <new>
#include <span>
#include <string_view>

#include "kv/data/shared.hpp"
#include "kv/data/value.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/ids.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {

/// Asks the processor to load a cache line, and does not wait.
inline void prefetch_line(const void* address) {
  __builtin_prefetch(address);
  asm volatile("");  // g++ removes the calls of a function that only prefetches
}

/// When and how often this server has seen a key in use. It is no part of the replicated state.
class Usage {
 public:
  void count(UnixTime now, Random& random);
  void set(UnixTime last_use, std::uint8_t frequency);
  std::int64_t idle_seconds(UnixTime now) const;  ///< begins again after 194 days
  /// Grows with the logarithm of the uses, and falls by one in each idle minute, as in Redis.
  std::uint8_t frequency(UnixTime now) const;

  static constexpr std::uint8_t kFirstFrequency = 5;

 private:
  std::uint32_t seconds_ : 24 = 0;
  std::uint32_t frequency_ : 8 = 0;
};

/// All that the table has for one key, in one allocation:
///
///     header     16 bytes
///     deadline   8 bytes; a string without a deadline has none
///     object     a collection, or the SharedBytes of a long string
///     name
///     text       of a short string
///
/// Threads: as Shared. Only the thread that has the table may call `usage`.
class alignas(8) Record {
 public:
  static constexpr std::size_t kShortTextBytesMax = 2047;
  static constexpr LogIndex kModifiedMax{(std::uint64_t{1} << 48) - 1};

  static Shared<Record> make(std::string_view name, std::string_view text, UnixTime deadline);
  static Shared<Record> make(std::string_view name, Value value, UnixTime deadline);
  /// Has room to extend a string to `text_bytes_min`. Shares a long string or a collection.
  Shared<Record> copy(UnixTime deadline, std::size_t text_bytes_min = 0) const;
  Record(const Record&) = delete;
  Record& operator=(const Record&) = delete;

  std::string_view name() const { return {at(name_offset()), name_bytes_}; }
  Type type() const { return kind_ == kLongString ? Type::string : static_cast<Type>(kind_); }
  /// UnixTime{}: none.
  UnixTime deadline() const { return has_deadline_ != 0 ? *object<UnixTime>(0) : UnixTime{}; }
  /// The index of the entry that last changed the key.
  LogIndex modified() const { return {std::uint64_t{modified_high_} << 32 | modified_low_}; }
  std::uint64_t bytes() const;  ///< of memory, with its share of the table

  /// Of a string.
  std::string_view text() const {
    if (kind_ == kLongString) return text_of(*long_text());
    return {at(name_offset() + name_bytes_), text_bytes_};
  }
  SharedBytes shared_text() const;  ///< the same; a short one is copied
  /// nullptr: it has another type.
  template <class Collection>
  const Collection* as() const {
    return type() == Collection::kType ? object<Collection>(object_offset()) : nullptr;
  }
  Value value() const;  ///< takes constant time, but for a short string
  /// Calls `use` with the collection, unless this is a string.
  void visit_collection(const auto& use) const {
    if (const auto* const list = as<List>()) return use(*list);
    if (const auto* const set = as<Set>()) return use(*set);
    if (const auto* const sorted_set = as<SortedSet>()) return use(*sorted_set);
    if (const auto* const hash = as<Hash>()) return use(*hash);
    if (const auto* const stream = as<Stream>()) return use(*stream);
  }
  UnixTime first_field_deadline() const;  ///< UnixTime{}: none, or this is no hash
  /// Its deadline has passed, or those of all its fields.
  bool has_expired(UnixTime now) const {
    if (has_deadline_ == 0) return false;
    if (deadline() != UnixTime{} && deadline() <= now) return true;
    return type() == Type::hash && as<Hash>()->has_expired(now);
  }
  Usage& usage() const { return usage_; }
  void prefetch() const {
    prefetch_line(this);
    prefetch_line(at(32));
  }

  // Changes, for the only owner. Those that return false need a new record instead.
  void set_modified(LogIndex index);
  bool set_deadline(UnixTime deadline);
  bool set_text(std::string_view text, UnixTime deadline);
  /// Extends a string with zeros to `bytes`. For `idle_owners` see make_editable.
  bool extend_text(std::size_t bytes, std::size_t idle_owners);
  std::span<char> text_to_change();  ///< after extend_text
  template <class Collection>
  Collection* to_change() {
    return const_cast<Collection*>(as<Collection>());
  }
  /// A collection is open from Table::open to Table::close.
  bool is_open() const { return type() != Type::string && text_bytes_ != 0; }
  void set_open(bool is_open) { text_bytes_ = is_open ? 1 : 0; }

  void add_owner() const { owners_.fetch_add(1, std::memory_order_relaxed); }
  bool has_one_owner() const { return owners_.load(std::memory_order_acquire) == 1; }
  static void drop_owner(const Record* record);

 private:
  static constexpr std::uint32_t kLongString = 6;  ///< other kinds are a Type
  static constexpr auto kObjectBytes =
      std::to_array<std::size_t>({0, sizeof(List), sizeof(Set), sizeof(SortedSet), sizeof(Hash),
                                  sizeof(Stream), sizeof(SharedBytes)});

  Record() = default;
  static Shared<Record> allocate(std::uint32_t kind, std::string_view name, std::size_t text_bytes,
                                 UnixTime deadline);
  static Shared<Record> holding(std::string_view name, Value value, UnixTime deadline);
  /// The size of the allocation for so many bytes after the header. The allocator rounds so, too.
  static std::size_t rounded(std::size_t bytes) { return (sizeof(Record) + bytes + 15) / 16 * 16; }
  std::size_t object_offset() const { return has_deadline_ != 0 ? sizeof(UnixTime) : 0; }
  std::size_t name_offset() const { return object_offset() + kObjectBytes[kind_]; }
  std::size_t allocated_bytes(std::size_t text_bytes) const;
  bool has_room_for(std::size_t text_bytes) const;
  SharedBytes* long_text() const { return object<SharedBytes>(object_offset()); }
  /// `offset` counts from the end of the header.
  char* at(std::size_t offset) const {
    return reinterpret_cast<char*>(const_cast<Record*>(this)) + sizeof(Record) + offset;
  }
  template <class Object>
  Object* object(std::size_t offset) const {
    return std::launder(reinterpret_cast<Object*>(at(offset)));
  }

  mutable std::atomic<std::uint16_t> owners_ = 1;  ///< the table and each image: at most one
  std::uint16_t modified_high_ = 0;
  std::uint32_t modified_low_ = 0;
  std::uint32_t name_bytes_ : 17 = 0;
  std::uint32_t text_bytes_ : 11 = 0;  ///< of a short string; see also is_open
  std::uint32_t kind_ : 3 = 0;
  std::uint32_t has_deadline_ : 1 = 0;  ///< room for one
  mutable Usage usage_ = {};
};

/// A key with its hash. The hash decides the shard and the order inside it, so a position in the
/// table is a number that stays valid while keys change.
struct KeyView {
  std::string_view text = {};
  std::uint32_t hash = 0;

  explicit KeyView(std::string_view key);
  explicit KeyView(ByteView key) : KeyView(text_of(key)) {}
  KeyView(std::string_view key, std::uint32_t key_hash) : text(key), hash(key_hash) {}
  static KeyView before_all_with(std::uint32_t hash) { return {{}, hash}; }

  friend bool operator<(KeyView a, KeyView b) {
    return a.hash != b.hash ? a.hash < b.hash : a.text < b.text;
  }
};

}  // namespace proa::kv
