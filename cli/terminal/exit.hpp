#pragma once

namespace proa::cli {

/// Exit codes of the program. Scripts depend on them. The manual page and docs/reference/flags.md
/// show the comments.
enum class Exit : int {
  ok = 0,               ///< done
  failed = 1,           ///< failed
  usage = 2,            ///< wrong usage or settings
  cannot_connect = 3,   ///< no server can be reached
  no_leader = 4,        ///< no leader, or no quorum
  not_found = 5,        ///< no such member
  refused = 6,          ///< refused by a safety check
  unknown_outcome = 8,  ///< the outcome is not known: the change may have been made
};

}  // namespace proa::cli
