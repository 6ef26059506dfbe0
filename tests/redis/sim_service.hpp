#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "proa/testing/harness/sim_cluster.hpp"
#include "server/redis/redis_server.hpp"

namespace proa::redis {

/// By server; expired while it is down.
using RedisServers = std::vector<std::weak_ptr<server::RedisServer>>;

/// Each server gets a kv::Store as its state machine and a Redis server. Scripts take simulated
/// time. Set `options.adjust_config` before this call.
std::shared_ptr<const RedisServers> add_redis_service(testing::SimClusterOptions& options,
                                                      std::uint64_t memory_max = 0);

}  // namespace proa::redis
