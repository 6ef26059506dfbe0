#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "kv/keys/record.hpp"

namespace proa::kv {

/// A few neighbouring keys, in their order. The table copies and frees whole buckets. The hashes
/// lie side by side, so a search reads only records with the hash of its key.
class Bucket {
 public:
  static constexpr std::size_t kKeysMax = 32;

  Bucket() = default;
  Bucket(const Bucket& other);  ///< shares the values
  Bucket& operator=(const Bucket&) = delete;

  std::size_t size() const { return size_; }
  std::span<const Record::Owner> records() const { return std::span{records_}.first(size_); }
  /// The number of keys with a smaller hash.
  std::size_t rank_of(std::uint32_t hash) const;
  Record* find(KeyView key) const;  ///< nullptr: there is no such key
  void prefetch_records() const;    ///< before all of them are read

  /// The key must be new, and the bucket must have room.
  Record& insert(KeyView key);
  /// The key must exist.
  Record::Owner remove(KeyView key);
  /// Moves the keys from this rank on to the end of `to`. Records keep their addresses.
  void move_from(std::size_t rank, Bucket& to);

  std::uint64_t copied_at = 0;  ///< see Table::writable

 private:
  std::size_t rank_of(KeyView key) const;

  std::size_t size_ = 0;
  std::array<std::uint32_t, kKeysMax> hashes_ = {};
  std::array<Record::Owner, kKeysMax> records_ = {};
};

}  // namespace proa::kv
