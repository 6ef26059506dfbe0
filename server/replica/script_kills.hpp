#pragma once

#include <cstdint>
#include <memory>

#include "proa/transport/leader_peer.hpp"
#include "server/replica/cluster_level.hpp"
#include "server/replica/raft_view.hpp"

namespace proa::server {

// A call to the leader, only at level 2; see forwarded_messages.hpp.
//
//   kill  request  empty
//         answer   u8 whether a script was running
inline constexpr std::uint8_t kCallKillScript = 37;

/// Ends the script that runs on this server, or else the one on the leader. Neither waits for its
/// store. Threads: the loop.
class ScriptKills {
 public:
  ScriptKills(std::shared_ptr<const RaftView> view, std::shared_ptr<ClusterLevel> level,
              std::shared_ptr<CallPort> calls);

  void follow();                           ///< call it after each change of the view
  void kill(Fn<void(Result<bool>)> done);  ///< as Replica::kill_script
  SharedBytes on_call() const;             ///< of kind kCallKillScript

 private:
  std::shared_ptr<const RaftView> view_;
  std::shared_ptr<ClusterLevel> level_;
  LeaderPeer leader_;
};

}  // namespace proa::server
