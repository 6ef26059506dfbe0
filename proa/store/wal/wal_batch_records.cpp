#include "proa/store/wal/wal_batch_records.hpp"

#include "proa/base/assert.hpp"

namespace proa::store {
namespace {

// A number has 7 bits in each byte, the lowest first.
constexpr unsigned kBits = 7;
constexpr std::byte kMoreFollows{0x80};

}  // namespace

/// If an index falls, as after a truncation, its difference wraps around and takes 10 bytes.
void BatchRecords::add(const BatchRecord& record) {
  add_number(static_cast<std::uint64_t>(record.kind));
  add_number(record.offset - last_.offset);
  add_number(record.first_index.value - last_.first_index.value);
  add_number(record.count);
  add_number(record.commit_hint.value - last_.commit_hint.value);
  last_ = record;
  ++size_;
}

void BatchRecords::add_number(std::uint64_t number) {
  for (; number >> kBits != 0; number >>= kBits)
    differences_.push_back(static_cast<std::byte>(number) | kMoreFollows);
  differences_.push_back(static_cast<std::byte>(number));
}

BatchRecord BatchRecords::Reader::next() {
  PROA_ASSERT(!rest_.empty());
  last_.kind = static_cast<BatchKind>(next_number());
  last_.offset += next_number();
  last_.first_index.value += next_number();
  last_.count = next_number();
  last_.commit_hint.value += next_number();
  return last_;
}

std::uint64_t BatchRecords::Reader::next_number() {
  std::uint64_t number = 0;
  for (unsigned shift = 0;; shift += kBits) {
    const std::byte byte = rest_.front();
    rest_ = rest_.subspan(1);
    number |= std::to_integer<std::uint64_t>(byte & ~kMoreFollows) << shift;
    if (byte < kMoreFollows) return number;
  }
}

}  // namespace proa::store
