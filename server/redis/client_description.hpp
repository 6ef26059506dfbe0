#pragma once

#include <string>
#include <string_view>

#include "server/redis/client_connection.hpp"

namespace proa::server {

/// A line of CLIENT LIST, as Redis has it.
std::string describe(const ClientConnection& client);

}  // namespace proa::server
