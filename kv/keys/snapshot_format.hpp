#pragma once

#include <cstdint>

#include "kv/keys/databases.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/result.hpp"
#include "proa/port/byte_source.hpp"
#include "proa/port/snapshot_store.hpp"

namespace proa::kv {

// The format of a snapshot. Numbers of fixed size are little endian, others LEB128. Strings follow
// their lengths.
//
//     header    "proa kv\n"  8 bytes
//               version      4 bytes: the highest of the entries that were applied, 1 to 3
//               keys         8 bytes, number of keys in all blocks
//               time         8 bytes, from version 2: the time of the log in Unix milliseconds
//               forgotten    8 bytes, from version 2: DeletedKeys::forgotten of database 0
//     blocks    size         4 bytes, of the records; 0 in the last block, which has none
//               checksum     4 bytes, CRC-32C of the records, started from that of the previous
//                            block, or of the header for the first: this detects missing,
//                            repeated and reordered blocks
//               records
//
// A record begins with one byte, its type:
//
//     0         a string: the index of the entry that last changed it; from version 2 its deadline
//               in Unix milliseconds, or 0; its name; its value
//     1 to 5    from version 3, a collection of that Type: the same, with its pieces as the value
//     252       from version 3, a definition: its kind, see Defined; its name; its text
//     253       from version 3, a setting: its name and its value. Such records come first
//     254       from version 3: the number of the database of the next records; its
//               DeletedKeys::forgotten; the index of its last SWAPDB
//     255       from version 2, a deleted key: the index of its last change, and its hash in
//               4 bytes. Such records come before the keys of their database
//
// Up to version 2 a block ends with the record that reaches 256 KiB. In version 3 a record may go
// on in the next blocks.

struct StoredState {
  Databases databases = {};
  std::int64_t milliseconds_back = 0;  ///< by which read_snapshot has moved the times
  bool fits = true;  ///< false: it is incomplete, since it exceeds ReadingOptions::bytes_max
};

struct ReadingOptions {
  /// If the time of the log is after it, that time and all deadlines move back by the difference.
  UnixTime time_max = kClockMax;
  LogIndex changed_at = {};              ///< see Store::restore_at
  std::uint64_t bytes_max = UINT64_MAX;  ///< for Databases::bytes
};

Result<void> write_snapshot(const DatabasesImage& image, SnapshotSink& sink);
/// Errors: unsupported_protocol, a newer version wrote it; corrupt; those of the source.
Result<StoredState> read_snapshot(ByteSource& source, const ReadingOptions& options = {});

}  // namespace proa::kv
