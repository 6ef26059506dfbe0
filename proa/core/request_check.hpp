#pragma once

#include "proa/base/result.hpp"
#include "proa/core/input.hpp"
#include "proa/model/replaced_log.hpp"

namespace proa::core {

/// Checks that the fields of a request do not contradict each other. Requests come from the
/// network, so a fault is refused, never asserted. Errors: protocol_error.
Result<void> check(const AppendEntriesInfo& request);
Result<void> check(const InstallSnapshotRequest& request);

}  // namespace proa::core
