#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "proa/base/logger.hpp"
#include "proa/base/time.hpp"
#include "server/redis/request_parser.hpp"

namespace proa::server {

/// The limits for commands, bytes and idle time are for one connection.
struct RedisServerOptions {
  std::size_t clients_max = 10000;
  std::size_t commands_in_flight_max = 4096;  ///< accepted and not yet answered
  std::size_t bytes_in_flight_max = std::size_t{64} << 20;
  std::size_t unsent_bytes_max = std::size_t{1}
                                 << 20;  ///< encoded replies that the client has not read
  resp::RequestLimits request = {};
  std::string version = "0.1.0";
  std::shared_ptr<Logger> logger = std::make_shared<NullLogger>();
  /// Of data and clients. Beyond it, commands that need memory are refused; 0: no limit.
  std::uint64_t memory_max = 0;
  Duration idle_max = {};  ///< a client is disconnected after it; 0: never
  Duration long_work_max = std::chrono::milliseconds{5};  ///< see LongWork and OpenWrites
  /// With fewer unanswered writes of all clients, each has an entry of its own; see CombinedWrites.
  std::size_t open_writes_to_combine = 64;
};

}  // namespace proa::server
