#pragma once

namespace proa {

/// Ends the detail of an error about a server's damaged or missing data. That data may be the last
/// copy, so no advice deletes it.
inline constexpr const char* kDamageAdvice =
    "; replace this server, and keep this data directory aside. If the others have a majority, "
    "remove this server from the cluster and add it as a new one with an empty data directory. "
    "Otherwise recover the cluster from another server, or restore a backup into a new cluster. "
    "Never start on an older copy of this directory: it lacks acknowledged writes";

/// Instead of that, if only snapshots are damaged and the log was never compacted.
inline constexpr const char* kLogIsEnoughAdvice =
    "; the log has all their entries: move these snapshots out of the data directory and try again";

/// Ends a text of SnapshotStore::unlisted that names no damage.
inline constexpr const char* kIsNewerSnapshot = " is newer than this version reads";

}  // namespace proa
