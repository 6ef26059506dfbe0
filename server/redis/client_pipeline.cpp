#include <utility>

#include "server/redis/client_connection.hpp"

// Many clients send a whole pipeline before they read. If the connection took no more requests at
// its limit for unread replies, both sides would wait for ever. So it stores what needs less
// memory: the replies while they are short, and otherwise the requests.

namespace proa::server {

namespace {
constexpr Duration kSilenceBeforeWarning = std::chrono::seconds{5};
}  // namespace

bool ClientConnection::replies_await_room() const {
  return replies_.is_next_known() ||
         outbox_.counted_bytes() >= session_.server->options.unsent_bytes_max;
}

/// The commands of these replies may need memory. They must leave what may_store_requests() asks
/// for, which is twice its limit, and a margin for the commands under way.
bool ClientConnection::may_store_short_replies() const {
  if (session_.needs_login) return false;
  if (!stream_.awaits_room() && outbox_.short_bytes() == 0) return false;
  const ServerContext& server = *session_.server;
  const std::size_t limit = server.options.bytes_in_flight_max;
  if (outbox_.short_bytes() >= limit) return false;
  return server.options.memory_max == 0 ||
         server.used_memory() + 3 * limit < server.options.memory_max;
}

/// They take at most half of the memory that is left, so they alone cause no OOM.
bool ClientConnection::may_store_requests() const {
  const ServerContext& server = *session_.server;
  const std::size_t stored = received_.unread_bytes();
  if (stored >= server.options.bytes_in_flight_max) return false;
  return server.options.memory_max == 0 ||
         server.used_memory() + stored < server.options.memory_max;
}

void ClientConnection::store_requests_if_unread() {
  if (!stream_.awaits_room() || !replies_await_room() || session_.needs_login) return;
  may_store_requests() ? await_bytes() : watch_silence();
}

void ClientConnection::watch_silence() {
  if (std::exchange(silence_is_watched_, true)) return;
  const Instant active_at = session_.active_at;
  session_.server->runtime->start_timer(active_at + kSilenceBeforeWarning,
                                        [weak = weak_from_this(), active_at] {
                                          if (const auto self = weak.lock())
                                            self->warn_if_silent_since(active_at);
                                        });
}

/// Only warns, and once: the client may also be one that reads slowly on another thread.
void ClientConnection::warn_if_silent_since(Instant active_at) {
  if (!stream_.is_open() || is_finishing_) return;
  if (session_.active_at != active_at || may_store_requests()) {
    silence_is_watched_ = false;
    return flush_later();
  }
  const bool lacks_memory = unread_bytes() < session_.server->options.bytes_in_flight_max;
  session_.server->log(LogLevel::warn,
                       "client " + session_.remote + " has read no replies for " +
                           to_string(kSilenceBeforeWarning) +
                           ", and this server stores no more of its requests" +
                           (lacks_memory ? " because of --memory-limit" : "") +
                           "; if the client still sends a pipeline, split that pipeline");
}

}  // namespace proa::server
