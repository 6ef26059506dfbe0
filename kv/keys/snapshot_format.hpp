#pragma once

#include <optional>

#include "kv/keys/table.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/result.hpp"
#include "proa/port/byte_source.hpp"
#include "proa/port/snapshot_store.hpp"

namespace proa::kv {

// The format of a snapshot. Numbers of fixed size are little endian, others LEB128.
//
//     header   "proa kv\n"   8 bytes
//              version       4 bytes, 1 or 2
//              keys          8 bytes, number of keys in all blocks
//              time          8 bytes, only in version 2: the time of the log in Unix milliseconds
//              forgotten     8 bytes, only in version 2: see DeletedKeys::forgotten
//     blocks   size          4 bytes, of the records; 0 in the last block, which has none
//              checksum      4 bytes, CRC-32C of the records, started from that of the previous
//                            block, or of the header for the first: this detects missing,
//                            repeated and reordered blocks
//              records
//     record   type          1 byte, 0: a string, 255: a deleted key; the others are reserved for
//                            lists, hashes, sets
//              modified      index of the log entry that last changed the key
//              deadline      only in version 2: Unix milliseconds, 0: none
//              key, value    each after its length
//              hash          4 bytes; only of a deleted key, which has no `deadline`, `key` and
//                            `value`. Such records come first
//
// A block ends with the record that reaches kBlockBytes.

// Version 1 has no deadlines. It is written until the log holds a command of encoding version 2.

struct StoredState {
  Table table = {};
  std::optional<UnixTime> log_time = {};  ///< absent: version 1
  std::int64_t milliseconds_back = 0;     ///< by which read_snapshot has moved the times
};

struct ReadingOptions {
  /// If the time of the log is after it, that time and all deadlines move back by the difference.
  UnixTime time_max = kClockMax;
  LogIndex changed_at = {};  ///< see Store::restore_at
  /// Once Table::bytes exceeds it, the incomplete state is returned.
  std::uint64_t bytes_max = UINT64_MAX;
};

Result<void> write_snapshot(const TableImage& image, std::optional<UnixTime> log_time,
                            SnapshotSink& sink);
/// Errors: unsupported_protocol, a newer version wrote it; corrupt; those of the source.
Result<StoredState> read_snapshot(ByteSource& source, const ReadingOptions& options = {});

}  // namespace proa::kv
