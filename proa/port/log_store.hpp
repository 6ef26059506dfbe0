#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "proa/base/result.hpp"
#include "proa/model/entry.hpp"
#include "proa/model/log_summary.hpp"

namespace proa {

/// Writes below this many bytes may run on the loop instead of the log lane.
inline constexpr std::size_t kInlineWriteMax = std::size_t{1} << 20;

/// The log on this server's disk. Its indexes have no gaps. Entries are added at the end and
/// removed at either end. Two reads may run at once. An exception in a running node ends the
/// process. Blocking. Threads: open before all others; write and truncate_prefix on the log lane,
/// prepare on the snapshot lane, read on any lane. The loop calls the functions for "any thread":
/// they must not wait for another call. Errors: io_error, corrupt. After an error of write,
/// truncate_prefix or prepare the store refuses every later write: the disk's contents are unknown.
class LogStore {
 public:
  virtual ~LogStore() = default;
  /// Reports first and last index, where terms start, the configurations and the commit index hint.
  /// Syncs the log first: after a crash of the process, entries may exist only in the page cache.
  /// It may be called again before the node runs. A start fails as corrupt if the summary
  /// contradicts itself. It notices if log and snapshot end earlier than at the last orderly stop.
  virtual Result<LogSummary> open() = 0;
  /// Reads `range` from its start, up to `bytes_max` encoded bytes but at least one entry.
  /// Errors: log_not_found if the first entry is not in the log.
  virtual Result<EntryView> read(IndexRange range, std::size_t bytes_max) const = 0;
  /// Writes the batch and syncs it. After a crash the log holds all of it or nothing.
  virtual Result<void> write(const LogBatch& batch) = 0;
  /// Removes the entries up to and including `last_removed`. If that is beyond the last entry, the
  /// log is empty afterwards and continues after `last_removed`.
  virtual Result<void> truncate_prefix(LogIndex last_removed) = 0;
  /// Whether a write of `bytes` encoded bytes would be quick and need no new file. Any thread.
  virtual bool ready_for(std::size_t bytes) const { return bytes < kInlineWriteMax; }
  /// Does part of the work that later writes need, such as creating the next file. True: call
  /// again.
  virtual Result<bool> prepare() { return false; }
  /// The log as messages name it, with its place. Any thread.
  virtual std::string log_name() const { return "the log"; }
  /// The index from which on the entries take at most about `bytes`. 0: the store does not know.
  /// Any thread.
  virtual LogIndex first_within(std::uint64_t /*bytes*/) const { return {}; }
  /// The size of the log on its disk, about; 0: unknown. Any thread.
  virtual std::uint64_t bytes() const { return 0; }
  /// What the disk of the log can hold, with everything that is on it; 0: unknown. Any thread.
  virtual std::uint64_t disk_bytes() const { return 0; }
  /// Whether a leader may take commands that leave `bytes` of entries to be written. If not, the
  /// rest of the disk is needed for a new term, and for the snapshot that makes room; writes still
  /// succeed for a while. Needs first_within. A store that wraps another one must pass this on. Any
  /// thread.
  virtual bool has_space_for(std::uint64_t /*bytes*/) const { return true; }
  /// Whether set_aside works. If not, a start with a damaged or missing log fails. After open.
  virtual bool can_set_aside() const { return false; }
  /// Keeps the files of a useless log for an operator, so that the next open finds a new log. After
  /// a crash, open finds the old log or the new one, or fails as corrupt. After open, also one that
  /// failed as corrupt.
  virtual Result<void> set_aside() { return fail(Errc::corrupt, "this log cannot be set aside"); }
  /// False if the next start would not find what is written now: the files were deleted, moved or
  /// replaced. Nothing: the store cannot tell. Any thread.
  virtual std::optional<bool> is_in_place() const { return std::nullopt; }

  bool is_full() const { return !has_space_for(0); }
};

}  // namespace proa
