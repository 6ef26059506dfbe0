#include "kv/keys/prefetcher.hpp"

namespace proa::kv {
namespace {

void prefetch_all(ByteView memory) {
  constexpr std::size_t kCacheLineBytes = 64;
  for (std::size_t at = 0; at < memory.size(); at += kCacheLineBytes)
    prefetch_line(&memory[at]);
  prefetch_line(&memory.back());
}

}  // namespace

void Prefetcher::add(const Table& table, std::string_view key) {
  if (!takes_keys_of(table)) return;
  const KeyView wanted{key};
  const Shard* const shard = table.shards().shard_of(wanted.hash);
  if (shard == nullptr) return;
  prefetch_line(shard);
  lookups_.push_back({.key = wanted, .shard = shard});
}

void Prefetcher::run() {
  std::erase_if(lookups_, [](const Lookup& one) { return one.shard->slots().empty(); });
  for (const Lookup& one : lookups_)
    prefetch_all(std::as_bytes(one.shard->likely_slots(one.key.hash)));
  for (Lookup& one : lookups_) {
    one.bucket = one.shard->slots()[one.shard->slot_of(one.key)].bucket.get();
    prefetch_all(std::as_bytes(std::span{one.bucket, 1}));
  }
  for (Lookup& one : lookups_) {
    const std::size_t rank = one.bucket->rank_of(one.key.hash);
    if (rank == one.bucket->size()) continue;
    one.record = one.bucket->records()[rank].get();
    one.record->prefetch();
  }
  for (const Lookup& one : lookups_) {
    if (one.record != nullptr) one.record->visit_collection([](const auto& of) { of.prefetch(); });
  }
  lookups_.clear();
}

}  // namespace proa::kv
