#include "kv/keys/cleared_keys.hpp"

namespace proa::kv {
namespace {

/// Freeing so many bytes of values takes about as long as freeing a key.
constexpr std::size_t kValueBytesPerKey = 4096;

std::int64_t counted_keys(const Bucket& bucket) {
  std::size_t bytes = 0;
  for (const Record::Owner& record : bucket.records())
    bytes += record->item.value.size();
  return static_cast<std::int64_t>(bucket.size() + bytes / kValueBytesPerKey);
}

}  // namespace

void ClearedKeys::free(std::size_t keys) {
  for (std::size_t freed = 0; freed < keys && !due_.empty(); ++freed) {
    due_.back().erase(due_.back().begin());
    if (due_.back().empty()) due_.pop_back();
  }
  keys_to_free_ += static_cast<std::int64_t>(keys);
  while (keys_to_free_ > 0) {
    if (!buckets_.empty()) {
      keys_to_free_ -= counted_keys(*buckets_.back().bucket);
      buckets_.pop_back();
    } else if (!shards_.empty()) {
      buckets_ = shards_.back()->slots;
      shards_.pop_back();
    } else {
      keys_to_free_ = 0;
    }
  }
}

}  // namespace proa::kv
