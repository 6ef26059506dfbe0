#include "server/process/redis_options.hpp"

#include <utility>

#include "server/process/memory.hpp"
#include "server/process/version.hpp"

namespace proa::server {
namespace {

Access access_of(const Settings& settings) {
  Access access = settings.trust_network ? Access{} : Access::only_this_machine();
  if (!settings.password.empty()) access = Access::with_password(settings.password);
  if (settings.unlock_default_user) access.unlock_default_user();
  return access;
}

}  // namespace

RedisServerOptions redis_options(const Settings& settings, std::size_t clients_max,
                                 std::shared_ptr<Members> members, std::shared_ptr<Logger> logger) {
  return {.clients_max = clients_max,
          .version = kVersion,
          .logger = std::move(logger),
          .memory_max = memory_limits(settings.memory_limit).data,
          .idle_max = settings.client_idle,
          .access = access_of(settings),
          .members = std::move(members),
          .service_names = settings.service_names};
}

}  // namespace proa::server
