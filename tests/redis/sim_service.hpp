#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "proa/testing/harness/sim_cluster.hpp"
#include "server/redis/redis_server.hpp"

namespace proa::redis {

/// By server; expired while it is down.
using RedisServers = std::vector<std::weak_ptr<server::RedisServer>>;

/// Each server gets a kv::Store as its state machine and a Redis server. With `client_address`, a
/// server that starts tells the others this text in place of the address where it listens.
std::shared_ptr<const RedisServers> add_redis_service(
    testing::SimClusterOptions& options,
    const std::shared_ptr<const std::string>& client_address = {}, std::uint64_t memory_max = 0);

}  // namespace proa::redis
