#pragma once

#include <memory>

#include "proa/base/logger.hpp"
#include "proa/port/fsm.hpp"

namespace proa {

/// As fsm.snapshot(). The result logs an error if it writes other bytes than a snapshot that is
/// written at once (Config::check_snapshots). Threads: the fsm lane.
Result<std::unique_ptr<Fsm::Snapshot>> checked_snapshot(Fsm& fsm, std::shared_ptr<Logger> logger);

}  // namespace proa
