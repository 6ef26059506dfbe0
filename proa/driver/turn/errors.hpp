#pragma once

#include <string>

#include "proa/base/error.hpp"
#include "proa/core/consensus.hpp"

namespace proa::driver {

/// Errors for callers, with the outcome as far as this server knows it.
Error shutdown_error(Outcome outcome);
Error busy_error(std::string detail);
Error withdrawn_error();
Error leadership_lost_error(const core::View& view);
/// For committed entries, and reads that wait for them, if this server loses its leadership because
/// its disk or state machine hangs.
Error cannot_apply_error(const core::View& view);
/// The same on a follower with a hung disk.
Error hung_disk_error(const core::View& view);
/// For the callers of a server that waits for a snapshot; see Repair.
Error no_state_error(const core::View& view);
/// For the reads of a follower whose committed entries are not those of the leader.
Error other_data_error(const std::string& sign);

/// The leader that this server knows, if any.
std::optional<Server> leader_of(const core::View& view);

}  // namespace proa::driver
