#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/ids.hpp"
#include "proa/store/wal/wal_format.hpp"

namespace proa::store {

/// The facts of a batch that recovery needs.
struct BatchRecord {
  BatchKind kind = BatchKind::entries;
  std::uint64_t offset = 0;  ///< in the segment
  LogIndex first_index = {};
  std::uint64_t count = 0;
  LogIndex commit_hint = {};
  friend bool operator==(const BatchRecord&, const BatchRecord&) = default;
};

/// A list of records that is only read in order. A segment of 64 MiB can have 16,382 batches, so
/// the list keeps only how a record differs from the one before: 6 bytes for a small batch. These
/// bytes never reach a disk. Threads: one at a time.
class BatchRecords {
 public:
  /// Valid until the list changes.
  class Reader {
   public:
    explicit Reader(const BatchRecords& records) : rest_(records.differences_) {}
    BatchRecord next();  ///< at most size() times

   private:
    ByteReader rest_;
    BatchRecord last_;
  };

  void add(const BatchRecord& record);
  std::size_t size() const { return size_; }

  friend bool operator==(const BatchRecords&, const BatchRecords&) = default;

 private:
  std::vector<std::byte> differences_;
  BatchRecord last_;
  std::size_t size_ = 0;
};

}  // namespace proa::store
