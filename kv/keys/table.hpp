#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>

#include "kv/keys/cleared_keys.hpp"
#include "kv/keys/deleted_keys.hpp"
#include "kv/keys/shard.hpp"

namespace proa::kv {

inline constexpr std::size_t kShards = 1024;
using Shards = std::array<std::shared_ptr<Shard>, kShards>;

/// The table at one moment. Threads: one at a time; the table may change meanwhile.
class TableImage {
 public:
  TableImage(const Shards& shards, DeletedKeys deleted,
             std::shared_ptr<std::atomic<std::uint64_t>> open);
  ~TableImage();
  TableImage(const TableImage&) = delete;
  TableImage& operator=(const TableImage&) = delete;

  std::uint64_t size() const { return size_; }
  /// The order depends only on the keys.
  const Shards& shards() const { return shards_; }
  const DeletedKeys& deleted() const { return deleted_; }

 private:
  Shards shards_;
  DeletedKeys deleted_;
  std::uint64_t size_ = 0;
  std::shared_ptr<std::atomic<std::uint64_t>> open_;
};

/// Keys, values and deadlines. An image copies one pointer for each shard. While an image is open,
/// the first change to a shard copies one pointer for each of its buckets. The first change to a
/// bucket copies its keys and shares the values. So even a batch of commands that changes every
/// shard copies few keys. Threads: one at a time.
class Table {
 public:
  struct Found {
    const Item* item = nullptr;  ///< nullptr: there is no such key
    UnixTime deadline = {};      ///< UnixTime{}: none
  };

  Table();
  // A copy would have records that point into `due_` of the original.
  Table(Table&&) = default;
  Table& operator=(Table&&) = default;

  /// Also finds a key whose deadline has passed, until it is erased.
  Found find(ByteView key) const;
  /// The key must exist. Copies its bucket if an open image shares that, so that the image counts
  /// as an owner of the value.
  const SharedBytes& value_to_overwrite(ByteView key);
  /// With UnixTime{} as its deadline the key does not expire.
  void put(ByteView key, Item item, UnixTime deadline = {});
  /// As put, for the many keys of a snapshot. Until end_load, the table has no other change and no
  /// image.
  void load(ByteView key, Item item, UnixTime deadline);
  void end_load();
  bool erase(ByteView key);
  /// Quick: free_cleared and put free the memory later.
  void clear();
  void free_cleared(std::size_t keys) {
    if (!cleared_.empty()) cleared_.free(keys);
  }
  std::uint64_t size() const { return size_; }
  /// An estimate of the memory in use.
  std::uint64_t bytes() const { return bytes_; }
  static std::uint64_t bytes_of(ByteView key, const Found& found);  ///< of one key
  std::unique_ptr<TableImage> image();

  /// The earliest one, or a past one while memory waits to be freed. UnixTime{}: no key has a
  /// deadline.
  UnixTime next_deadline() const;
  std::uint64_t expiring() const { return due_.size(); }  ///< number of keys that have a deadline
  std::uint64_t expired() const { return expired_; }      ///< number of keys that erase_due erased
  void add_expired(std::uint64_t keys) { expired_ += keys; }
  /// Erases keys whose deadline is at or before `time`, the earliest first, and at most `keys_max`.
  void erase_due(UnixTime time, std::size_t keys_max);

  /// Begins to remember deletions. `index` is that of an entry before all later changes.
  void remember_deletions(LogIndex index);
  bool remembers_deletions() const { return deleted_.is_on(); }
  void add_deleted(DeletedKeys::Key key);
  /// For a key that does not exist or has expired: see DeletedKeys::modified.
  LogIndex modified_before_deletion(ByteView key) const;
  LogIndex last_change() const { return last_change_; }  ///< of all keys

  const Shards& shards() const { return shards_; }
  static std::size_t shard_of(KeyView key) { return key.hash % kShards; }

 private:
  template <class Part>
  Part& writable(std::shared_ptr<Part>& part);
  Record& find_or_insert(KeyView key);
  void merge_with_next(Shard& shard, std::vector<Shard::Slot>::iterator slot);
  /// Leaves `due_` as it is.
  void assign(Record& record, Item item, UnixTime deadline);

  Shards shards_;
  std::uint64_t size_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t expired_ = 0;
  DeletedKeys deleted_ = {};
  LogIndex last_change_ = {};
  std::uint64_t images_ = 0;  ///< number of images made
  DueKeys due_ = {};
  ClearedKeys cleared_ = {};
  std::shared_ptr<std::atomic<std::uint64_t>> open_images_;
};

}  // namespace proa::kv
