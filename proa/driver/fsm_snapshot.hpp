#pragma once

#include <cstdint>

#include "proa/base/fn.hpp"
#include "proa/base/result.hpp"
#include "proa/port/fsm.hpp"
#include "proa/port/snapshot_store.hpp"

namespace proa::driver {

/// Writes the state to the sink and closes that. Returns the bytes of the state. After a failed
/// write or a cancel the snapshot fails, whatever write_to returns: the log would otherwise be
/// compacted without it. Blocking.
Result<std::uint64_t> write_snapshot(Fsm::Snapshot& state, SnapshotSink& sink,
                                     Fn<void()> after_first_write = {});

}  // namespace proa::driver
