#pragma once

#include <optional>
#include <string>

#include "proa/base/result.hpp"
#include "proa/port/file_system.hpp"

namespace proa::server {

/// Replaces the file `name` of a directory by `body` and its checksum. Durable on return. Blocking.
Result<void> save_checked_file(FileSystem& files, const std::string& directory,
                               const std::string& name, ByteView body);

/// The body of such a file, of at most 1 MiB; nothing if there is no file. Blocking. Errors:
/// corrupt, without advice; io_error.
Result<std::optional<SharedBytes>> load_checked_file(FileSystem& files,
                                                     const std::string& directory,
                                                     const std::string& name);

}  // namespace proa::server
