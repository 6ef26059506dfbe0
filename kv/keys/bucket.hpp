#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "kv/keys/owners.hpp"
#include "kv/keys/record.hpp"

namespace proa::kv {

/// A few neighbouring keys, in their order. The table copies and frees whole buckets. The hashes
/// lie side by side, so a search reads only records with the hash of its key.
class Bucket : public Owners<Bucket> {
 public:
  static constexpr std::size_t kKeysMax = 31;  ///< 384 bytes, a size that the allocator has

  Bucket() = default;
  Bucket(const Bucket& other);  ///< shares the records
  Bucket& operator=(const Bucket&) = delete;

  std::size_t size() const { return size_; }
  std::span<const Shared<Record>> records() const { return std::span{records_}.first(size_); }
  std::uint32_t hash_at(std::size_t rank) const { return hashes_[rank]; }
  KeyView key_at(std::size_t rank) const { return {records_[rank]->name(), hashes_[rank]}; }
  /// The number of keys with a smaller hash.
  std::size_t rank_of(std::uint32_t hash) const;
  std::size_t find(KeyView key) const;  ///< its rank, or size() if there is no such key
  void prefetch_records(std::size_t from_rank = 0) const;  ///< before they are read

  Shared<Record>& operator[](std::size_t rank) { return records_[rank]; }
  /// The key must be new, and the bucket must have room.
  void insert(std::uint32_t hash, Shared<Record> record);
  Shared<Record> remove(std::size_t rank);
  /// Moves the keys from this rank on to the end of `to`.
  void move_from(std::size_t rank, Bucket& to);

 private:
  std::uint32_t size_ = 0;
  std::array<std::uint32_t, kKeysMax> hashes_ = {};
  std::array<Shared<Record>, kKeysMax> records_ = {};
};

}  // namespace proa::kv
