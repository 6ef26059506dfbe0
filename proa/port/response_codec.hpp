#pragma once

#include <optional>
#include <utility>

#include "proa/base/bytes.hpp"
#include "proa/base/fn.hpp"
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
  /// What the leader does with a command of a follower.
  struct Admission {
    /// Set: the leader does not append the command, and the follower's decode gets these bytes.
    std::optional<SharedBytes> response = {};
    Fn<void()> ended = {};  ///< if set, it runs when the command is applied here or has failed
  };
  /// Override this instead of check to limit the commands under way. The caller gets an error as
  /// it is, so give it Outcome::not_executed.
  virtual Result<Admission> admit(const SharedBytes& command) {
    if (auto known = check(command); !known)
      return refused(Errc::unsupported_by_leader, std::move(known).error().detail);
    return Admission{};
  }
  /// The follower's caller gets only what decode returns, so encode Applied::index too if it needs
  /// that. With more than 65 MiB the command is executed, and its call ends with Outcome::unknown.
  virtual SharedBytes encode(const Applied& applied) = 0;
  /// Gets what encode() returned on the leader. After an error the caller gets Outcome::unknown.
  virtual Result<Applied> decode(const SharedBytes& bytes) = 0;
};

}  // namespace proa
