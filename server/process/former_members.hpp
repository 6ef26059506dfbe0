#pragma once

#include <string>

#include "proa/base/result.hpp"
#include "proa/model/configuration.hpp"
#include "proa/port/file_system.hpp"

namespace proa::server {

/// Stores the members that a recovery of data which ends at `last` will replace. Durable on return.
/// Blocking.
Result<void> save_former_members(FileSystem& files, const std::string& directory,
                                 const Configuration& members, LogPosition last);

/// The members before a recovery. Empty if there was none, or if the data ends later by now, at
/// `last`: then the new cluster has had a leader. Blocking. Errors: corrupt, io_error.
Result<Configuration> load_former_members(FileSystem& files, const std::string& directory,
                                          LogPosition last);

}  // namespace proa::server
