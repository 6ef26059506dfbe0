#include "tests/redis/sim_service.hpp"

#include <chrono>

#include "kv/store.hpp"
#include "proa/transport/call_server.hpp"
#include "server/replica/raft_replica.hpp"

namespace proa::redis {
namespace {

/// A loop of Lua reads the clock after every thousand steps.
constexpr Duration kTimePerReading = std::chrono::microseconds{250};

/// Each reading lets simulated time pass on the lane that runs the script.
struct ScriptClock {
  std::weak_ptr<testing::SimRuntime> runtime = {};
  Instant time = {};

  Instant read() {
    if (const auto alive = runtime.lock()) alive->spend(kTimePerReading);
    return time = time + kTimePerReading;
  }
};

/// Of the latest process of a server. Its state machine may be a wrapper of the store.
struct StoredData {
  std::shared_ptr<kv::Store> store = {};
  std::shared_ptr<server::MemoryBudget> budget = {};
  std::shared_ptr<ScriptClock> script_clock = {};
};

/// The members are destroyed from the last to the first.
struct RedisService {
  std::shared_ptr<server::RaftReplica> replica;
  server::RedisServer redis;

  RedisService(const testing::ProcessParts& parts, std::uint64_t memory_max, const StoredData& data)
      : replica(server::RaftReplica::create({.runtime = parts.runtime,
                                             .raft = parts.raft,
                                             .store = data.store,
                                             .self = {"s" + std::to_string(parts.server + 1)},
                                             .calls = parts.call_server->port(),
                                             .memory = data.budget})),
        redis(parts.runtime, parts.clients, replica, {.memory_max = memory_max}) {
    data.script_clock->runtime = parts.runtime;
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
  const auto data = std::make_shared<std::vector<StoredData>>(options.servers);
  options.adjust_config = [data, adjust = options.adjust_config](std::size_t server,
                                                                 Config& config) {
    server::forward_writes(config, data->at(server).budget);
    config.published = "s" + std::to_string(server + 1) + ":7400";  // SimCluster::client_address
    if (adjust) adjust(server, config);
  };
  options.make_fsm = [=](std::size_t server) {
    const auto clock = std::make_shared<ScriptClock>();
    auto store = std::make_shared<kv::Store>(
        kv::Store::Options{.script_clock = [clock] { return clock->read(); }});
    data->at(server).script_clock = clock;
    data->at(server).store = store;
    data->at(server).budget =
        std::make_shared<server::MemoryBudget>(store, server::MemoryLimits{.data = memory_max});
    return store;
  };
  const auto servers = std::make_shared<RedisServers>(options.servers);
  options.make_service = [=](const testing::ProcessParts& parts) -> std::shared_ptr<void> {
    const auto service = std::make_shared<RedisService>(parts, memory_max, data->at(parts.server));
    servers->at(parts.server) = std::shared_ptr<server::RedisServer>{service, &service->redis};
    return service;
  };
  return servers;
}

}  // namespace proa::redis
