#pragma once

#include <string>

#include "proa/base/result.hpp"
#include "proa/model/configuration.hpp"
#include "proa/store/storage.hpp"

namespace proa {

/// Opens the three stores of a server in a directory on this machine's disk, which is created if
/// needed and locked for this process. Errors: those of the other open_storage; after an error the
/// stored data is unchanged. Blocking.
Result<Storage> open_storage(const std::string& directory);

/// Reads the file at `path` as parse_peers_json does. Blocking. Errors: invalid_config, io_error.
Result<Configuration> read_peers_json(const std::string& path);

/// The options that open_storage(directory) uses: this machine's clock and a random seed.
StorageOptions disk_storage_options();

}  // namespace proa
