#pragma once

#include <optional>
#include <vector>

#include "proa/model/configuration.hpp"
#include "proa/model/entry.hpp"

namespace proa {

/// The entry that names the cluster, in the log of a cluster that was founded without an identity.
struct ClusterAt {
  ClusterId cluster = {};
  LogIndex index = {};
  friend bool operator==(const ClusterAt&, const ClusterAt&) = default;
};

/// Consecutive entries without their payloads. The protocol needs only their terms and
/// configurations (paper §5.3, §6), so a thousand commands of one term cost it as much as one.
struct EntriesSummary {
  /// The indexes. If empty, `first` is the index of the next entry (1 in a new log).
  IndexRange entries = {};
  /// The first entry of each term, oldest first. The first one is at `entries.first`.
  std::vector<LogPosition> term_starts = {};
  /// The configurations among the entries, oldest first.
  std::vector<ConfigurationAt> configurations = {};
  std::optional<ClusterAt> cluster = {};  ///< log stores need not fill it in
  friend bool operator==(const EntriesSummary&, const EntriesSummary&) = default;
};

/// Greater than the index of every entry.
inline constexpr LogIndex kIndexUnknown{UINT64_MAX};

/// The result of LogStore::open.
struct LogSummary {
  EntriesSummary log = {};
  /// A commit index that was stored with the log, at most the last index; 0: unknown.
  LogIndex commit_hint = {};
  /// Set if the end of the log was corrupt and has been removed: the last entry before that, as far
  /// as the store can tell.
  std::optional<LogPosition> rot_cut = {};
  /// Set if the last batch is incomplete and was left out: its last index, or kIndexUnknown. A
  /// power cut leaves such a batch, but so does damage to one that was acknowledged. The store
  /// reports it at each start until its next write.
  std::optional<LogIndex> torn_up_to = {};
  friend bool operator==(const LogSummary&, const LogSummary&) = default;
};

/// One atomic change of the log: first truncate or restart, then append the entries.
struct LogBatch {
  std::optional<LogIndex> truncate_from = {};     ///< remove this entry and all later ones
  std::optional<LogPosition> restart_after = {};  ///< remove all entries; continue after this one
  EntryView entries = {};                         ///< must follow the last entry
  LogIndex commit_hint = {};  ///< this server's commit index; may be greater than the last index
};

}  // namespace proa
