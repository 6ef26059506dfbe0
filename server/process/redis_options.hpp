#pragma once

#include <cstddef>
#include <memory>

#include "server/process/settings.hpp"
#include "server/redis/redis_server_options.hpp"

namespace proa::server {

RedisServerOptions redis_options(const Settings& settings, std::size_t clients_max,
                                 std::shared_ptr<Members> members, std::shared_ptr<Logger> logger);

}  // namespace proa::server
