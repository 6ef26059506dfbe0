#pragma once

#include <string>

#include "proa/base/result.hpp"
#include "proa/port/file_system.hpp"

namespace proa::store {

/// Gives each segment the suffix `.damaged`, and removes the segments of an earlier call.
Result<void> set_segments_aside(FileSystem& files, const std::string& directory);

/// Errors: corrupt, if a crash has interrupted that. The remaining segments are no log.
Result<void> check_none_half_aside(FileSystem& files, const std::string& directory);

}  // namespace proa::store
