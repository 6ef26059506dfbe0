#include "tests/redis/sim_service.hpp"

#include "kv/store.hpp"
#include "proa/transport/call_server.hpp"
#include "server/replica/raft_replica.hpp"

namespace proa::redis {
namespace {

/// The members are destroyed from the last to the first.
struct RedisService {
  std::shared_ptr<server::RaftReplica> replica;
  server::RedisServer redis;

  RedisService(const testing::ProcessParts& parts, std::uint64_t memory_max,
               std::shared_ptr<server::MemoryBudget> memory)
      : replica(
            server::RaftReplica::create({.runtime = parts.runtime,
                                         .raft = parts.raft,
                                         .store = std::static_pointer_cast<kv::Store>(parts.fsm),
                                         .self = {"s" + std::to_string(parts.server + 1)},
                                         .calls = parts.call_server->port(),
                                         .memory = std::move(memory)})),
        redis(parts.runtime, parts.clients, replica, {.memory_max = memory_max}) {
    replica->serve(*parts.call_server);
    Fn<void()> start = [&parts] { PROA_ASSERT(parts.call_server->start().has_value()); };
    parts.runtime->run_on_loop(start);
    PROA_ASSERT(redis.start().has_value());
  }
};

}  // namespace

std::shared_ptr<const RedisServers> add_redis_service(testing::SimClusterOptions& options,
                                                      std::uint64_t memory_max) {
  server::forward_writes(options.config);
  options.config.shutdown_on_remove = false;  // as in proa serve
  options.config.apply_before_sync = true;    // likewise
  const auto budgets =
      std::make_shared<std::vector<std::shared_ptr<server::MemoryBudget>>>(options.servers);
  options.adjust_config = [budgets, adjust = options.adjust_config](std::size_t server,
                                                                    Config& config) {
    server::forward_writes(config, budgets->at(server));
    config.published = "s" + std::to_string(server + 1) + ":7400";  // SimCluster::client_address
    if (adjust) adjust(server, config);
  };
  options.make_fsm = [=](std::size_t server) {
    auto store = std::make_shared<kv::Store>();
    budgets->at(server) =
        std::make_shared<server::MemoryBudget>(store, server::MemoryLimits{.data = memory_max});
    return store;
  };
  const auto servers = std::make_shared<RedisServers>(options.servers);
  options.make_service = [=](const testing::ProcessParts& parts) -> std::shared_ptr<void> {
    const auto service =
        std::make_shared<RedisService>(parts, memory_max, budgets->at(parts.server));
    servers->at(parts.server) = std::shared_ptr<server::RedisServer>{service, &service->redis};
    return service;
  };
  return servers;
}

}  // namespace proa::redis
