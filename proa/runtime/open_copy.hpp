#pragma once

#include <string>

#include "proa/base/logger.hpp"
#include "proa/port/stable_store.hpp"

namespace proa::detail {

/// Calls doubt_if_copied for a data directory of open_storage, and logs a copy. It tells a copy by
/// the time at which a file was created, so a snapshot of a disk passes for the original. Blocking.
Result<void> doubt_copied_directory(const std::string& directory, StableStore& stable,
                                    Logger& logger);

}  // namespace proa::detail
