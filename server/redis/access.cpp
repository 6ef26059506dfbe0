#include "server/redis/access.hpp"

#include <cstddef>

#include "proa/base/host_port.hpp"

namespace proa::server {

std::string_view Access::refusal_of(std::string_view remote) const {
  if (!only_this_machine_ || is_loopback_address(remote)) return {};
  return "DENIED Proa is running in protected mode because no password is set. In this mode "
         "connections are only accepted from the loopback interface. Start the server with "
         "--password-file FILE or PROA_PASSWORD, or with --trust-network if all programs that "
         "reach it may read and change the data.";
}

bool Access::accepts(std::string_view user, std::string_view password) const {
  if (!needs_password()) return user == "default";
  // Volatile, so that the compiler cannot end the loop at the first difference.
  volatile std::size_t difference = password.size() ^ password_.size();
  for (std::size_t at = 0; at < password.size(); ++at) {
    const char expected = password_[at % password_.size()];
    difference = difference | static_cast<unsigned char>(password[at] ^ expected);
  }
  return difference == 0 && user == "default";
}

}  // namespace proa::server
