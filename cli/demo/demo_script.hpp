#pragma once

#include "cli/demo/demo_cluster.hpp"
#include "cli/terminal/exit.hpp"

namespace proa::cli {

/// Writes through the followers, kills the leader under load, restarts it and checks that every
/// server has every acknowledged write, and that a worker has done every acknowledged job of a
/// queue. Prints how long the failover took.
/// @param loses_a_write  for a test: deletes a write and a job before the check, which then fails
Exit run_demo_script(DemoCluster& cluster, bool loses_a_write);

/// Lets the user kill, restart and pause servers with keys.
Exit run_demo_keys(DemoCluster& cluster);

}  // namespace proa::cli
