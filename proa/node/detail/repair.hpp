#pragma once

#include "proa/model/hard_state.hpp"
#include "proa/node/raft.hpp"

namespace proa {

/// After a start has failed as corrupt with `damage`: sets damaged snapshots and a useless log
/// aside, so that the server can start and get the rest from its leader. HardState::repair_floor is
/// durable before the log changes. `loads_itself`: the state machine has the newest snapshot from
/// elsewhere, and tells no index. Errors: `damage`, without a change, if this cannot help.
Result<void> begin_repair(const RaftParts& parts, const Error& damage, bool loads_itself);

/// Logs that the server repairs itself, and an incomplete last batch.
void warn_of_missing_entries(Logger& logger, const HardState& state, const LogSummary& log);

}  // namespace proa
