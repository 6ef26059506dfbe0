#include "kv/keys/bucket.hpp"

#include <algorithm>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::kv {

Bucket::Bucket(const Bucket& other)
    : copied_at(other.copied_at), size_(other.size_), hashes_(other.hashes_) {
  other.prefetch_records();
  std::ranges::transform(other.records(), records_.begin(), &Record::copy);
}

// A binary search of so few hashes is slower: the processor cannot predict its branches.
std::size_t Bucket::rank_of(std::uint32_t hash) const {
  std::uint32_t rank = 0;
  for (const std::uint32_t other : std::span{hashes_}.first(size_))
    rank += other < hash ? 1 : 0;
  return rank;
}

std::size_t Bucket::rank_of(KeyView key) const {
  std::size_t rank = rank_of(key.hash);
  while (rank < size_ && hashes_[rank] == key.hash && records_[rank]->key() < key)
    ++rank;
  return rank;
}

Record* Bucket::find(KeyView key) const {
  for (std::size_t at = rank_of(key.hash); at < size_ && hashes_[at] == key.hash; ++at) {
    if (records_[at]->key().text == key.text) return records_[at].get();
  }
  return nullptr;
}

void Bucket::prefetch_records() const {
  for (const Record::Owner& record : records())
    record->prefetch();
  for (const Record::Owner& record : records())
    record->prefetch_value();
}

Record& Bucket::insert(KeyView key) {
  PROA_ASSERT(size_ < kKeysMax);
  Record::Owner record = Record::make(key);
  const std::size_t rank = rank_of(key);
  for (std::size_t at = size_++; at > rank; --at) {
    hashes_[at] = hashes_[at - 1];
    records_[at] = std::move(records_[at - 1]);
  }
  hashes_[rank] = key.hash;
  records_[rank] = std::move(record);
  return *records_[rank];
}

Record::Owner Bucket::remove(KeyView key) {
  std::size_t at = rank_of(key);
  PROA_ASSERT(at < size_);
  Record::Owner record = std::move(records_[at]);
  for (--size_; at < size_; ++at) {
    hashes_[at] = hashes_[at + 1];
    records_[at] = std::move(records_[at + 1]);
  }
  return record;
}

void Bucket::move_from(std::size_t rank, Bucket& to) {
  PROA_ASSERT(to.size_ + size_ - rank <= kKeysMax);
  for (std::size_t at = rank; at < size_; ++at, ++to.size_) {
    to.hashes_[to.size_] = hashes_[at];
    to.records_[to.size_] = std::move(records_[at]);
  }
  size_ = rank;
}

}  // namespace proa::kv
