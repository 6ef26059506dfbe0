#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string_view>
#include <utility>

#include "kv/unix_time.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/ids.hpp"

namespace proa::kv {

/// Asks the processor to load a cache line, and does not wait.
inline void prefetch_line(const void* address) {
  __builtin_prefetch(address);
  asm volatile("");  // g++ removes the calls of a function that only prefetches
}

struct Item {
  SharedBytes value = {};
  LogIndex modified = {};  ///< index of the entry that last changed the value or its deadline
};

/// A key with its hash. The hash decides the shard and the order inside it, so a position in the
/// table is a number that stays valid while keys change.
struct KeyView {
  std::string_view text = {};
  std::uint32_t hash = 0;

  explicit KeyView(ByteView key);
  KeyView(std::string_view key, std::uint32_t key_hash) : text(key), hash(key_hash) {}
  static KeyView before_all_with(std::uint32_t hash) { return {{}, hash}; }

  friend bool operator<(KeyView a, KeyView b) {
    return a.hash != b.hash ? a.hash < b.hash : a.text < b.text;
  }
};

/// The deadlines of a table's keys with their hashes, the earliest first.
using DueKeys = std::multiset<std::pair<UnixTime, std::uint32_t>>;

/// All that the table has for one key. The bytes of the key follow in the same allocation.
class Record {
 public:
  struct Free {
    void operator()(Record* record) const;
  };
  using Owner = std::unique_ptr<Record, Free>;

  static Owner make(KeyView key);
  Owner copy() const;
  Record(const Record&) = delete;
  Record& operator=(const Record&) = delete;

  KeyView key() const { return {{reinterpret_cast<const char*>(this + 1), key_bytes_}, hash_}; }
  void prefetch() const {
    prefetch_line(this);
    prefetch_line(this + 1);
  }
  void prefetch_value() const {
    prefetch_line(item.value.owner().get());
    prefetch_line(item.value.data());
  }

  Item item = {};
  UnixTime deadline = {};      ///< UnixTime{}: none
  DueKeys::iterator due = {};  ///< valid with a deadline, and not in an image

 private:
  explicit Record(KeyView key);

  std::uint32_t hash_;
  std::uint32_t key_bytes_;
};

}  // namespace proa::kv
