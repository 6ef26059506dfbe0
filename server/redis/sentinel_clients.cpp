#include "server/redis/sentinel_clients.hpp"

#include <ranges>
#include <utility>

#include "server/redis/client_connection.hpp"

namespace proa::server {
namespace {

constexpr Duration kSentinelCheckPause = std::chrono::milliseconds{100};
/// A client may connect so long before the call of the server that it has asked arrives.
constexpr Duration kSentinelCallDelay = std::chrono::milliseconds{100};

/// ioredis would go on with the transaction on its next connection, without the watched keys.
bool may_be_in_transaction(const ClientConnection& connection) {
  const Session& session = connection.session();
  return session.transaction || session.watched.size() > 0 || session.last_command == "watch" ||
         connection.unread_bytes() > 0;
}

}  // namespace

void SentinelClients::expect(const std::string& host) {
  if (hosts_.size() < kHostsMax || hosts_.contains(host))
    hosts_[host] = server_.runtime->now() + kConnectTime;
  follow_role();
}

void SentinelClients::follow_role() {
  const Instant now = server_.runtime->now();
  const bool leads = server_.replica->leads();
  follows_since_ = leads ? std::nullopt : std::optional{follows_since_.value_or(now)};
  if (timer_started_at_ || (hosts_.empty() && (leads || connections_.empty()))) return;
  timer_started_at_ = now;
  server_.runtime->start_timer(now + kSentinelCheckPause, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->check();
  });
}

void SentinelClients::check() {
  const Instant now = server_.runtime->now();
  note_new_connections(*std::exchange(timer_started_at_, {}) - kSentinelCallDelay);
  std::erase_if(hosts_, [now](const auto& host) { return host.second <= now; });
  if (follows_since_ && now >= *follows_since_ + kCloseDelay) close_connections();
  follow_role();
}

void SentinelClients::note_new_connections(Instant since) {
  for (const auto& [id, connection] : server_.clients | std::views::reverse) {
    const Session& session = connection->session();
    if (session.began_at < since) break;
    if (hosts_.contains(parts_of(session.remote).host)) connections_.insert(id);
  }
  if (connections_.size() > 2 * server_.clients.size())
    std::erase_if(connections_, [this](std::uint64_t id) { return !server_.clients.contains(id); });
}

/// A subscriber stays: it gets all messages here too, and would miss some while it moves.
void SentinelClients::close_connections() {
  std::erase_if(connections_, [this](std::uint64_t id) {
    const auto found = server_.clients.find(id);
    if (found == server_.clients.end()) return true;
    ClientConnection& connection = *found->second;
    if (connection.session().is_subscribed || server_.monitors->contains(id)) return true;
    if (may_be_in_transaction(connection)) return false;
    connection.drain();
    return true;
  });
}

}  // namespace proa::server
