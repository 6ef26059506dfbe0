#pragma once

namespace proa::cli {

/// Exit codes of the program. Scripts depend on them.
enum class Exit : int {
  ok = 0,
  failed = 1,
  usage = 2,  ///< or invalid settings
  cannot_connect = 3,
  no_leader = 4,  ///< or no quorum
  not_found = 5,
  refused = 6,  ///< by a safety check
  unknown_outcome = 8,
};

}  // namespace proa::cli
