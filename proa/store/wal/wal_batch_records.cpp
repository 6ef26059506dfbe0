#include "proa/store/wal/wal_batch_records.hpp"

#include "proa/base/assert.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::store {

/// If an index falls, as after a truncation, its difference wraps around and takes 10 bytes.
void BatchRecords::add(const BatchRecord& record) {
  ByteWriter numbers;
  numbers.varint(static_cast<std::uint64_t>(record.kind));
  numbers.varint(record.offset - last_.offset);
  numbers.varint(record.first_index.value - last_.first_index.value);
  numbers.varint(record.count);
  numbers.varint(record.commit_hint.value - last_.commit_hint.value);
  differences_.append_range(numbers.view());
  last_ = record;
  ++size_;
}

BatchRecord BatchRecords::Reader::next() {
  last_.kind = static_cast<BatchKind>(rest_.varint());
  last_.offset += rest_.varint();
  last_.first_index.value += rest_.varint();
  last_.count = rest_.varint();
  last_.commit_hint.value += rest_.varint();
  PROA_ASSERT(!rest_.failed());
  return last_;
}

}  // namespace proa::store
