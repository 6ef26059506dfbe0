#include "server/process/redis_options.hpp"

#include <utility>

#include "server/process/version.hpp"

namespace proa::server {

RedisServerOptions redis_options(const Settings& settings, std::size_t clients_max,
                                 std::shared_ptr<Logger> logger) {
  return {.clients_max = clients_max,
          .version = kVersion,
          .logger = std::move(logger),
          .memory_max = settings.memory_limit.value_or(0),
          .idle_max = settings.client_idle};
}

}  // namespace proa::server
