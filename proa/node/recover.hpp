#pragma once

#include <cstdint>

#include "proa/node/bootstrap.hpp"
#include "proa/port/fsm.hpp"

namespace proa {

/// Recovers a cluster that has lost its quorum for good, as RecoverCluster of hashicorp/raft. Call
/// it on each remaining server, while that is stopped, with the same configuration. It treats the
/// whole log as committed and stores its result in a snapshot with `configuration`, which the
/// server uses when it starts again. `fsm` makes the snapshot and must not be used afterwards.
/// Never start a server that was left out: docs/recovery.md says which of them are refused.
/// `nonce` is a part of the new cluster's identity. Draw it at random for each recovery, and give
/// all its servers the same one. Otherwise two recoveries from copies of one directory make
/// clusters that take each other's servers for their own.
/// After an interruption call it again. Blocking. Errors: invalid_config, also if there is no
/// state; corrupt; unsupported_protocol; io_error.
Result<void> recover_cluster_with_nonce(const Config& config, Fsm& fsm, Stores stores,
                                        const Configuration& configuration, std::uint64_t nonce);

}  // namespace proa
