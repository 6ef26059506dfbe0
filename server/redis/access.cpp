#include "server/redis/access.hpp"

#include "kv/sha.hpp"
#include "proa/base/host_port.hpp"

namespace proa::server {

Access Access::with_password(std::string_view password) { return {kv::sha256_of(password), false}; }

std::string_view Access::refusal_of(std::string_view remote) const {
  if (!only_this_machine_ || is_loopback_address(remote)) return {};
  return "DENIED Proa is running in protected mode because no password is set. In this mode "
         "connections are only accepted from the loopback interface. Start the server with "
         "--password-file FILE or PROA_PASSWORD, or with --trust-network if all programs that "
         "reach it may read and change the data.";
}

bool Access::unlocks_default_user_for(std::string_view remote) const {
  return unlocks_default_user_ && is_loopback_address(remote);
}

}  // namespace proa::server
