#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "server/redis/client_observer.hpp"

namespace proa::server {

/// The clients that have sent MONITOR. kUnsentPushBytesMax holds for them. Threads: the loop.
class Monitors final : public ClientObserver {
 public:
  /// Of the arguments in a line, before they are escaped. The rest is only counted.
  static constexpr std::size_t kShownBytesMax = std::size_t{1} << 20;

  void add(Session& session);
  bool contains(std::uint64_t client) const { return sessions_.contains(client); }
  /// For a command that the server has accepted, in the order of the client's requests.
  void show(const Session& sender, const kv::Command& row, kv::Args args, std::uint8_t database) {
    if (!sessions_.empty() && !row.has(kv::kAdmin | kv::kSkipMonitor))
      send(sender, row, args, database);
  }

  void on_reset(Session& session) override { on_close(session); }
  void on_close(Session& session) override;

 private:
  void send(const Session& sender, const kv::Command& row, kv::Args args, std::uint8_t database);

  std::map<std::uint64_t, Session*> sessions_ = {};  ///< by id
};

}  // namespace proa::server
