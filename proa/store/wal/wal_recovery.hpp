#pragma once

#include <memory>
#include <string>
#include <vector>

#include "proa/port/file_system.hpp"
#include "proa/store/format/log_outline.hpp"
#include "proa/store/wal/wal_index.hpp"
#include "proa/store/wal/wal_records.hpp"

namespace proa::store {

/// A full segment whose footer is not written yet.
struct FullSegment {
  std::shared_ptr<Segment> segment = {};
  Footer footer = {};
};

/// The newest segment, which takes the next batch.
struct Tail {
  std::shared_ptr<Segment> segment = {};  ///< nullptr if the directory has none
  SegmentRecords records = {};
  std::uint64_t end = 0;         ///< offset of the next batch
  std::uint64_t last_batch = 0;  ///< sequence
  std::uint32_t last_chain = 0;
  bool sealed = false;
  bool has_older_format = false;            ///< in a copy of its header
  std::optional<LogIndex> torn_up_to = {};  ///< set while an incomplete batch lies at `end`
};

struct RecoveredWal {
  LogOutline outline = {};
  WalIndex index = {};
  std::uint64_t removal_segment = 0;  ///< of the newest prefix removal or restart; 0: none
  Tail tail = {};
  std::vector<FullSegment> without_footer = {};
  std::vector<std::shared_ptr<const Segment>> unneeded = {};  ///< oldest first
  bool tail_copied = false;                                   ///< after a failed sync

  LogSummary summary() const {
    LogSummary summary = outline.summary();
    summary.torn_up_to = tail.torn_up_to;
    return summary;
  }
};

/// Creates the file `sync-failed`. After a failed sync the kernel may hold pages that are not on
/// the disk and that no later sync writes. If the next process finds the file, it copies the newest
/// segment instead of syncing it.
void note_failed_sync(FileSystem& files, const std::string& directory);

/// Replays the segments of `directory`, leaves out an incomplete last batch, and makes the reported
/// log durable. Errors: corrupt and unsupported_protocol, before any change; io_error.
Result<RecoveredWal> recover_wal(FileSystem& files, const std::string& directory);

/// The log that recover_wal would report. Only reads. Errors: as there.
Result<LogSummary> inspect_wal(FileSystem& files, const std::string& directory);

}  // namespace proa::store
