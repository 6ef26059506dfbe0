#include "server/redis/client_description.hpp"

#include "server/redis/blocked_clients.hpp"
#include "server/redis/subscriptions.hpp"
#include "server/redis/tracking.hpp"

namespace proa::server {
namespace {

class Fields {
 public:
  void add(std::string_view name, std::string_view value) {
    if (!text_.empty()) text_ += ' ';
    text_ += name;
    text_ += '=';
    text_ += value;
  }
  void add(std::string_view name, std::int64_t value) { add(name, std::to_string(value)); }
  void add(std::string_view name, std::size_t value) { add(name, std::to_string(value)); }
  std::string line() && { return std::move(text_) + "\n"; }

 private:
  std::string text_ = {};
};

std::int64_t seconds(Duration span) {
  return std::chrono::duration_cast<std::chrono::seconds>(span).count();
}

std::string flags_of(const ClientConnection& client) {
  std::string flags;
  if (client.session().server->blocked->is_blocked(client.session().id)) flags += 'b';
  if (client.session().server->monitors->contains(client.session().id)) flags += 'O';
  if (client.is_finishing()) flags += 'c';
  if (client.session().is_subscribed) flags += 'P';
  if (client.session().transaction) flags += 'x';
  if (const auto* const tracker = client.session().server->tracking->find(client.session())) {
    flags += 't';
    if (tracker->has_broken_redirect) flags += 'R';
    if (tracker->options.broadcasts) flags += 'B';
  }
  return flags.empty() ? "N" : flags;
}

}  // namespace

std::string describe(const ClientConnection& client) {
  const Session& session = client.session();
  const Instant now = session.server->runtime->now();
  const std::size_t queued = session.transaction ? session.transaction->bytes : 0;
  Fields fields;
  fields.add("id", std::size_t{session.id});
  fields.add("addr", session.remote);
  fields.add("laddr", session.server->address);
  fields.add("fd", std::int64_t{-1});
  fields.add("name", session.name);
  fields.add("age", seconds(now - session.began_at));
  fields.add("idle", seconds(now - session.active_at));
  fields.add("flags", flags_of(client));
  fields.add("db", std::size_t{session.database});
  const Subscriptions& subscriptions = *session.server->subscriptions;
  fields.add("sub", subscriptions.count_of(session, TopicKind::channel));
  fields.add("psub", subscriptions.count_of(session, TopicKind::pattern));
  fields.add("ssub", subscriptions.count_of(session, TopicKind::shard_channel));
  fields.add("multi", session.transaction
                          ? static_cast<std::int64_t>(session.transaction->commands.size())
                          : std::int64_t{-1});
  fields.add("qbuf", client.unread_bytes());
  fields.add("qbuf-free", std::int64_t{0});
  fields.add("argv-mem", client.request_bytes());
  fields.add("multi-mem", queued);
  fields.add("obl", client.unsent_bytes());
  fields.add("oll", std::int64_t{0});
  fields.add("omem", std::int64_t{0});
  fields.add("tot-mem", client.memory());
  fields.add("events", client.unsent_bytes() > 0 ? "rw" : "r");
  fields.add("cmd", session.last_command.empty() ? "NULL" : session.last_command);
  fields.add("user", session.user_name);
  const Tracking::Client* const tracker = session.server->tracking->find(session);
  fields.add("redir", tracker == nullptr ? "-1" : std::to_string(tracker->options.redirect));
  fields.add("resp", static_cast<std::int64_t>(session.protocol));
  fields.add("lib-name", session.library_name);
  fields.add("lib-ver", session.library_version);
  return std::move(fields).line();
}

}  // namespace proa::server
