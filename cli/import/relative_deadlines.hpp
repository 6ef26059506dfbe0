#pragma once

#include <string>
#include <vector>

#include "kv/unix_time.hpp"

namespace proa::cli {

/// Redis 6 sends lifetimes to its replicas, but the time of the cluster stands still during an
/// import. This rewrites such a command with a deadline. Its name is in lower case.
void make_deadline_absolute(std::vector<std::string>& words, kv::UnixTime now);

}  // namespace proa::cli
