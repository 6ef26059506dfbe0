#include "kv/keys/prefetcher.hpp"

#include <variant>

namespace proa::kv {
namespace {

void prefetch(ByteView memory) {
  constexpr std::size_t kCacheLineBytes = 64;
  for (std::size_t at = 0; at < memory.size(); at += kCacheLineBytes)
    prefetch_line(&memory[at]);
  prefetch_line(&memory.back());
}

}  // namespace

void Prefetcher::add(ByteView key) {
  if (!takes_keys()) return;
  lookups_.reserve(kRequests);
  const KeyView wanted{key};
  const Shard* const shard = table_.shards()[Table::shard_of(wanted)].get();
  prefetch_line(shard);
  lookups_.push_back({.key = wanted, .shard = shard});
}

void Prefetcher::add_if_few(const auto& parts) {
  if (parts.size() > kFewParts) return;
  for (const auto& part : parts)
    add(part);
}

void Prefetcher::add_keys_of(const auto& request) {
  if (!takes_keys()) return;
  if constexpr (requires { request.key; }) {
    add(request.key);
  } else if constexpr (requires { request.keys; }) {
    add_if_few(request.keys);
  } else if constexpr (requires { request.pairs; }) {
    add_if_few(request.pairs);
  } else if constexpr (requires { request.steps; }) {
    add_if_few(request.steps);
  }
}

void Prefetcher::add(const Step& step) {
  std::visit([this](const auto& one) { this->add_keys_of(one); }, step);
}

void Prefetcher::add(const Command& command) {
  std::visit([this](const auto& one) { this->add_keys_of(one); }, command);
}

void Prefetcher::add(const Query& query) { add_keys_of(query); }

void Prefetcher::run() {
  std::erase_if(lookups_, [](const Lookup& one) { return one.shard->slots.empty(); });
  for (const Lookup& one : lookups_)
    prefetch(std::as_bytes(one.shard->likely_slots(one.key.hash)));
  for (Lookup& one : lookups_) {
    one.bucket = one.shard->slots[one.shard->slot_of(one.key)].bucket.get();
    prefetch(std::as_bytes(std::span{one.bucket, 1}));
  }
  for (Lookup& one : lookups_) {
    const auto from_hash = one.bucket->records().subspan(one.bucket->rank_of(one.key.hash));
    if (from_hash.empty()) continue;
    one.record = from_hash.front().get();
    one.record->prefetch();
  }
  for (const Lookup& one : lookups_)
    if (one.record != nullptr) one.record->prefetch_value();
  lookups_.clear();
}

}  // namespace proa::kv
