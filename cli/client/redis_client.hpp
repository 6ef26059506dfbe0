#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/client/connection.hpp"
#include "proa/base/result.hpp"
#include "proa/base/time.hpp"
#include "server/redis/reply_parser.hpp"

namespace proa::cli {

/// A connection to a Redis server. Blocking. Connects at the first request, and again at the next
/// one after an error. Threads: one.
class RedisClient {
 public:
  explicit RedisClient(std::string address, Duration limit = std::chrono::seconds{5})
      : address_(std::move(address)), limit_(limit) {}

  using Command = std::vector<std::string>;
  /// An error reply is returned as a reply. Errors: peer_unreachable; Error::outcome says whether
  /// any of the commands may have been executed.
  Result<resp::ClientReply> run(const Command& command);
  Result<std::vector<resp::ClientReply>> run_all(const std::vector<Command>& commands);
  /// run_all() in steps: call receive() once for each command, but not after an error.
  Result<void> send_all(const std::vector<Command>& commands);
  Result<resp::ClientReply> receive();

 private:
  Failure disconnect(Error why);

  std::string address_;  ///< host:port
  Duration limit_;       ///< for each wait
  std::unique_ptr<Connection> connection_ = {};
  std::string received_ = {};
};

}  // namespace proa::cli
