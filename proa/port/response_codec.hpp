#pragma once

#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"
#include "proa/port/applied.hpp"

namespace proa {

/// Carries responses of the state machine from the leader to a follower, see Config::responses. An
/// exception ends the process. Threads: the loop.
class ResponseCodec {
 public:
  virtual ~ResponseCodec() = default;
  /// On the leader, before it appends a command of a follower. With an error it refuses the command
  /// as Errc::unsupported_by_leader, for example because only a newer release can apply it.
  virtual Result<void> check(const SharedBytes& /*command*/) { return {}; }
  /// The follower's caller gets only what decode returns, so encode Applied::index too if it needs
  /// that. With more than 65 MiB the command is executed, and its call ends with Outcome::unknown.
  virtual SharedBytes encode(const Applied& applied) = 0;
  /// Gets what encode() returned on the leader. After an error the caller gets Outcome::unknown.
  virtual Result<Applied> decode(const SharedBytes& bytes) = 0;
};

}  // namespace proa
