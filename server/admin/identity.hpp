#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "proa/base/ids.hpp"
#include "proa/base/result.hpp"
#include "proa/port/file_system.hpp"
#include "server/admin/listed_server.hpp"

namespace proa::server {

/// How far a ClusterBootstrap has come (proa/founding).
enum class BootstrapState : std::uint8_t {
  none,       ///< not begun
  joining,    ///< it asks an existing cluster to add it, and is to become a voter there
  pending,    ///< the log may have its first entry, but not every server has confirmed
  done,       ///< this server is a member of a cluster and has persisted a configuration
  called,     ///< it lists only itself, but a cluster has sent it a request
  recovered,  ///< a member that lacks the identity of its recovered cluster (RecoveredStart)
};

/// Names the server that a data directory belongs to. The incarnation is a random number, drawn
/// once. A server that lost its disk gets a new one, so it is a new server for the cluster and
/// cannot vote a second time in a term.
struct Identity {
  std::string name = {};
  std::uint64_t incarnation = 0;
  BootstrapState bootstrap = BootstrapState::none;

  ServerId id() const;  ///< `name#incarnation`, the latter as 16 hexadecimal digits
  friend bool operator==(const Identity&, const Identity&) = default;
};

/// Accepts 1 to 64 letters, digits, `.`, `_` and `-`. Errors: invalid_config.
Result<void> check_name(std::string_view name);

/// Reads the file `identity` of a data directory: lines of text and their CRC-32C. Blocking.
/// std::nullopt: the file does not exist. Errors: corrupt; unsupported_protocol, a newer program
/// wrote it.
Result<std::optional<Identity>> load_identity(FileSystem& files, const std::string& directory);
/// Durable on return. After a crash the file has the old content or the new one.
Result<void> save_identity(FileSystem& files, const std::string& directory,
                           const Identity& identity);

}  // namespace proa::server
