#include "server/redis/pushes.hpp"

#include "server/redis/client_connection.hpp"

namespace proa::server {

bool takes_push(Session& session, std::size_t held) {
  ClientConnection& connection = *session.connection;
  if (connection.is_finishing()) return false;
  if (connection.unsent_bytes() + held <= kUnsentPushBytesMax) return true;
  ++session.server->counters.slow_subscribers;
  session.server->log(LogLevel::warn, "client " + session.remote + " is closed: it has not read " +
                                          std::to_string(kUnsentPushBytesMax >> 20) +
                                          " MiB of messages");
  connection.disconnect();
  return false;
}

}  // namespace proa::server
