#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "proa/base/time.hpp"

namespace proa::server {

struct ServerContext;

/// Closes the connections of sentinel clients when this server no longer leads, as Sentinel has
/// Redis do. Several libraries ask for the leader only when they connect, and would stay here even
/// if this server were cut off.
///
/// Nothing on a connection shows the mode of its client. So it counts as that of a sentinel client
/// if it began within kConnectTime after a server gave its host this server's address. Other
/// clients stay connected. Threads: the loop.
class SentinelClients : public std::enable_shared_from_this<SentinelClients> {
 public:
  static constexpr Duration kConnectTime = std::chrono::seconds{2};
  /// After the end of the leadership. Clients that listen to +switch-master leave meanwhile.
  static constexpr Duration kCloseDelay = std::chrono::seconds{1};
  static constexpr std::size_t kHostsMax = 16384;  ///< connections of further hosts stay open

  explicit SentinelClients(ServerContext& server) : server_(server) {}

  void expect(const std::string& host);
  void follow_role();  ///< call it when this server may have become a leader or a follower

 private:
  void check();
  void note_new_connections(Instant since);
  void close_connections();

  ServerContext& server_;
  std::map<std::string, Instant> hosts_ = {};  ///< with the end of their kConnectTime
  std::set<std::uint64_t> connections_ = {};   ///< by Session::id; some have ended
  std::optional<Instant> follows_since_ = {};
  std::optional<Instant> timer_started_at_ = {};
};

}  // namespace proa::server
