#include <algorithm>
#include <memory>
#include <utility>

#include "proa/core/consensus.hpp"

namespace proa::core {

/// False: the state machine must not get this snapshot, and the driver stops this server.
bool Consensus::accept_level_of(const SnapshotMeta& snapshot) {
  snapshot_level_ = std::max(snapshot_level_, snapshot.configuration.configuration.level);
  return snapshot_level_ <= options_.level;
}

/// A server that tells no level has level 1.
void Consensus::note_level(Progress& peer, std::uint64_t told) {
  const std::uint64_t before = std::exchange(peer.level, std::max<std::uint64_t>(told, 1));
  peer.checks_level = told != 0;
  if (peer.level == before || latest().level <= peer.level) return;
  report(Incident::Kind::stalled, {.id = peer.server.id, .address = peer.server.address},
         peer.server.id.value + " can do only level " + std::to_string(peer.level) +
             ", but the cluster is at level " + std::to_string(latest().level) +
             "; it takes no part until it is upgraded");
}

/// A server that knows no levels would apply commands that it cannot do.
bool Consensus::may_get_entries(const Progress& peer) const {
  return latest().level == 1 || peer.checks_level;
}

/// Raises the level to the lowest one of all members. Nonvoters count, since they apply the same
/// commands. A silent member may come back with another version.
void Consensus::raise_level(Instant now, Leader& leader) {
  std::uint64_t lowest = options_.level;
  if (lowest <= latest().level || !may_change_configuration(leader)) return;
  for (const Progress& peer : leader.peers) {
    if (!peer.removed_at) lowest = std::min(lowest, answered_lately(now, peer) ? peer.level : 0);
  }
  if (lowest <= latest().level) return;
  Configuration raised = latest();
  raised.level = lowest;
  append_own({.kind = EntryKind::configuration,
              .configuration = std::make_shared<const Configuration>(std::move(raised))});
}

}  // namespace proa::core
