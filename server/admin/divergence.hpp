#pragma once

#include "proa/node/status.hpp"

namespace proa::server {

/// The member has committed entries that the leader does not have. An interrupted restore or a
/// recovery from unequal logs leaves such a member. `leader` must be the later status.
inline bool diverges_from(const Status& leader, const Status& member) {
  if (member.commit_index != leader.last_log.index)
    return leader.last_log.index < member.commit_index;
  return member.last_log.term < leader.last_log.term;
}

}  // namespace proa::server
