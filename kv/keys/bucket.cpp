#include "kv/keys/bucket.hpp"

#include <algorithm>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::kv {

Bucket::Bucket(const Bucket& other) : Owners(other), size_(other.size_), hashes_(other.hashes_) {
  other.prefetch_records();
  std::ranges::copy(other.records(), records_.begin());
}

// A binary search of so few hashes is slower: the processor cannot predict its branches.
std::size_t Bucket::rank_of(std::uint32_t hash) const {
  std::uint32_t rank = 0;
  for (const std::uint32_t other : std::span{hashes_}.first(size_))
    rank += other < hash ? 1 : 0;
  return rank;
}

std::size_t Bucket::find(KeyView key) const {
  for (std::size_t at = rank_of(key.hash); at < size_ && hashes_[at] == key.hash; ++at) {
    if (records_[at]->name() == key.text) return at;
  }
  return size_;
}

void Bucket::prefetch_records(std::size_t from_rank) const {
  for (const Shared<Record>& record : records().subspan(from_rank))
    record->prefetch();
}

void Bucket::insert(std::uint32_t hash, Shared<Record> record) {
  PROA_ASSERT(size_ < kKeysMax);
  std::size_t rank = rank_of(hash);
  while (rank < size_ && hashes_[rank] == hash && records_[rank]->name() < record->name())
    ++rank;
  for (std::size_t at = size_++; at > rank; --at) {
    hashes_[at] = hashes_[at - 1];
    records_[at] = std::move(records_[at - 1]);
  }
  hashes_[rank] = hash;
  records_[rank] = std::move(record);
}

Shared<Record> Bucket::remove(std::size_t rank) {
  PROA_ASSERT(rank < size_);
  Shared<Record> record = std::move(records_[rank]);
  for (--size_; rank < size_; ++rank) {
    hashes_[rank] = hashes_[rank + 1];
    records_[rank] = std::move(records_[rank + 1]);
  }
  return record;
}

void Bucket::move_from(std::size_t rank, Bucket& to) {
  PROA_ASSERT(to.size_ + size_ - rank <= kKeysMax);
  for (std::size_t at = rank; at < size_; ++at, ++to.size_) {
    to.hashes_[to.size_] = hashes_[at];
    to.records_[to.size_] = std::move(records_[at]);
  }
  size_ = static_cast<std::uint32_t>(rank);
}

}  // namespace proa::kv
