#pragma once

#include <string>

#include "proa/port/snapshot_store.hpp"

namespace proa::driver {

/// SnapshotStore::open, or open_with_late_check, with checks, since the store may be the user's.
/// A source that ends before `meta.size` fails with corrupt: its reader would take that for the end
/// of the state. Errors such as a timeout become io_error, so that a start does not take them for
/// damage. Blocking.
Result<OpenSnapshot> open_snapshot(const SnapshotStore& snapshots, const std::string& id,
                                   bool checks_late = false);

}  // namespace proa::driver
