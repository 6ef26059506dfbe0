#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "proa/model/configuration.hpp"
#include "proa/node/status.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {

void encode(const Configuration& configuration, CallWriter& into);
Configuration decode_configuration(CallReader& from);

/// Whether a server belongs to a cluster; asked for before Raft runs (cluster_bootstrap.hpp).
struct Membership {
  enum class Kind : std::uint8_t {
    fresh,          ///< it has no data and has found no cluster
    bootstrapping,  ///< it has persisted the first configuration of a new cluster
    member,         ///< it has a configuration and runs Raft, or is about to
    joining,        ///< it waits until an existing cluster has added it
  };
  Kind kind = Kind::fresh;
  ServerId id = {};
  std::string cluster = {};          ///< the list of servers it was started with
  Configuration configuration = {};  ///< of bootstrapping and member
  friend bool operator==(const Membership&, const Membership&) = default;
};

SharedBytes encode(const Membership& membership);
Result<Membership> decode_membership(ByteView bytes);

/// A running server waits for this while LogStore::is_full. Commands of other versions compare the
/// text, so it must not change.
constexpr std::string_view kDiskSpace = "space on its disk";
/// The same while its data directory is deleted, moved or replaced.
constexpr std::string_view kDataDirectory = "its data directory";

/// Config::level of this program.
constexpr std::uint64_t kLevel = 1;

/// What `proa status` shows of one server.
struct ServerStatus {
  enum class Phase : std::uint8_t { bootstrapping, running };
  ServerId id = {};
  std::string version = {};
  Phase phase = Phase::bootstrapping;
  /// Of bootstrapping: ClusterBootstrap::waits_for. Of running: kDataDirectory, kDiskSpace or
  /// empty.
  std::string waits_for = {};
  std::string client_address = {};  ///< where Redis clients connect
  Status raft = {};                 ///< of running; `last_contact` is not sent
  std::optional<std::uint64_t> contact_milliseconds = {};  ///< since `last_contact`
  /// Config::level of the server. 0: it tells no level, digest or repair, as an older version.
  std::uint64_t level = 0;
};

SharedBytes encode(const ServerStatus& status);
Result<ServerStatus> decode_status(ByteView bytes);

}  // namespace proa::server
