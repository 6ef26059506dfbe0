#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "proa/base/logger.hpp"
#include "proa/base/time.hpp"
#include "server/redis/request_parser.hpp"

namespace proa::server {

/// Each limit but clients_max, memory_max and long_work_max is for one connection.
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
};

}  // namespace proa::server
