#include "kv/keys/cleared_keys.hpp"

#include <utility>

namespace proa::kv {
namespace {

/// Freeing so many bytes of strings takes about as long as freeing a key.
constexpr std::size_t kTextBytesPerKey = 4096;

}  // namespace

void ClearedKeys::add(Shards shards) {
  for (Shared<Shard>& shard : shards.take()) {
    if (shard && shard.is_alone() && shard->size() > 0) shards_.push_back(std::move(shard));
  }
}

void ClearedKeys::add(Shared<Record> record) {
  if (record->type() == Type::string) return;
  // By a copy, since an image may drop the record at any time.
  Value value = record->value();
  record = {};
  std::visit(
      [this]<class Object>(Object& object) {
        if constexpr (requires { Object::kType; }) std::move(object).discard(garbage_);
      },
      value);
}

void ClearedKeys::free(std::size_t keys) {
  keys_to_free_ += static_cast<std::int64_t>(keys);
  while (keys_to_free_ > 0) {
    if (!buckets_.empty()) {
      free_last_bucket();
    } else if (!shards_.empty()) {
      for (const Shard::Slot& slot : shards_.back()->slots())
        buckets_.push_back(slot.bucket);
      shards_.pop_back();
    } else {
      keys_to_free_ = 0;
    }
  }
  garbage_.free(keys);
}

void ClearedKeys::free_last_bucket() {
  const Shared<Bucket> bucket = std::move(buckets_.back());
  buckets_.pop_back();
  --keys_to_free_;
  if (!bucket.is_alone()) return;
  bucket->prefetch_records();
  while (bucket->size() > 0) {
    Shared<Record> record = bucket->remove(bucket->size() - 1);
    const std::size_t text_bytes = record->type() == Type::string ? record->text().size() : 0;
    keys_to_free_ -= static_cast<std::int64_t>(1 + text_bytes / kTextBytesPerKey);
    add(std::move(record));
  }
}

}  // namespace proa::kv
