#pragma once

#include <cstdint>
#include <span>

#include "proa/base/result.hpp"
#include "proa/store/wal/wal_index.hpp"
#include "proa/store/wal/wal_segment.hpp"

namespace proa::store {

/// Adjacent batches are joined up to this size on the disk. With few clients most are small, and
/// each would cost system calls and allocations. A bad sector fails all that are joined.
inline constexpr std::uint64_t kJoinedBytesMax = std::uint64_t{128} << 10;

/// Reads and checks the batch at the first of `places`, which come from one WalIndex::find. Small
/// batches after it are joined to it, up to the first that fails a check: they share one read of
/// the file and one EntryBlock. The batches leave the page cache if they end by `drop_up_to`.
/// Errors: io_error; corrupt if the first batch fails a check, with file, offset and index.
Result<StoredEntries> read_batches(std::span<const BatchPlace> places, LogIndex drop_up_to);

}  // namespace proa::store
