#pragma once

#include <cstdint>
#include <string>

#include "proa/base/bytes.hpp"
#include "proa/base/ids.hpp"
#include "proa/model/configuration.hpp"

namespace proa {

/// Describes a snapshot. `configuration` is the committed one at `last`.
struct SnapshotMeta {
  static constexpr std::int64_t kVersion = 1;  ///< of new snapshots; version 0 can be read too

  std::int64_t version = kVersion;
  std::string id = {};    ///< chosen by the store that holds it
  LogPosition last = {};  ///< the last entry that the snapshot includes
  ConfigurationAt configuration = {};
  std::uint64_t size = 0;  ///< of the state machine's data, in bytes

  // What a server learned with a leader's snapshot. It belongs to the snapshot, so that a crash
  // never leaves one without the other.
  ClusterId cluster = {};     ///< of the leader; 0: unknown, or no leader's snapshot
  LogIndex catch_up_to = {};  ///< see HardState

  /// No entry in the snapshot has a later time. Nanoseconds since 1970; 0: unknown.
  std::uint64_t log_time = 0;
  friend bool operator==(const SnapshotMeta&, const SnapshotMeta&) = default;
};

}  // namespace proa
