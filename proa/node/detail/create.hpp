#pragma once

#include "proa/driver/turn/probe.hpp"
#include "proa/node/raft.hpp"

namespace proa {

/// As Raft::create, with a probe for the simulator. `probe` may be null.
Result<std::unique_ptr<Raft>> create_raft(RaftParts parts, std::shared_ptr<driver::Probe> probe);

}  // namespace proa
