#pragma once

#include <string>

#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::testing {

/// Every member of the configuration in force has the leader's log, and has applied all commands up
/// to `last_applied`. Servers outside the configuration may lag behind.
bool all_equal(const SimCluster& cluster, LogIndex last_applied);

/// Log, commit index, role and configuration of each server, one a line.
std::string describe_servers(const SimCluster& cluster);

}  // namespace proa::testing
