#pragma once

#include <cstdint>

#include "proa/base/ids.hpp"

namespace proa {

/// The hash of a state machine's state at an entry of the log; see Fsm::digest.
struct StateDigest {
  LogIndex index = {};  ///< 0: none yet
  std::uint64_t value = 0;
  friend bool operator==(const StateDigest&, const StateDigest&) = default;
};

}  // namespace proa
