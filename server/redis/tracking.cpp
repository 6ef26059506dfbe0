#include "server/redis/tracking.hpp"

#include <algorithm>
#include <format>
#include <utility>

#include "server/redis/client_connection.hpp"
#include "server/redis/pushes.hpp"

namespace proa::server {
namespace {

using Caching = Tracking::Client::Caching;

/// It differs from those of other servers and of earlier runs.
std::uint64_t new_origin(const Session& session) {
  const ServerContext& server = *session.server;
  const WallTime now = server.runtime->wall_clock();
  const std::string unique = std::format("{} {} {} {}", server.replica->status().self.value,
                                         now.unix_seconds, now.nanoseconds, session.id);
  return std::hash<std::string>{}(unique) | 1U;
}

bool skips_change(const Tracking::Client& client, std::uint64_t origin) {
  return client.options.skips_own && origin == client.session->origin;
}

/// ClientConnection::push keeps the order only within a connection, and not for a late reply.
bool may_pass_reply(const Tracking::Client& client) {
  return (client.options.redirect != 0 || client.is_blocked) &&
         client.session->connection->request_bytes() > 0;
}

bool remembers_reads(const Tracking::Client& client) {
  if (client.options.broadcasts) return false;
  // CLIENT CACHING within a transaction runs only after its reads.
  const std::optional<Transaction>& transaction = client.session->transaction;
  if (transaction && (transaction->flags & kv::kNoScript) != 0) return true;
  return (client.caching != Caching::none) == client.options.opts_in;
}

void write_invalidation(kv::ReplyWriter& out, std::span<const std::string_view> keys) {
  using namespace std::string_view_literals;
  out.push(out.is_resp3() ? 2 : 3);
  if (!out.is_resp3()) out.bulk("message"sv);
  out.bulk(out.is_resp3() ? "invalidate"sv : "__redis__:invalidate"sv);
  keys.empty() ? out.nil() : out.array(keys.size());
  for (const std::string_view key : keys)
    out.bulk(key);
}

template <class WriteMessage>
void push_to_tracker(Session& session, WriteMessage write) {
  if (takes_push(session)) session.connection->push(Push{std::move(write)}.in(session.protocol));
}

}  // namespace

Tracking::Tracking(ServerContext& server)
    : server_(server),
      watch_(std::make_shared<EventWatch>(server, &kv::Interest::all_keys, [this] { flush(); })) {}

void Tracking::start(Session& session, TrackingOptions options) {
  const bool is_new = !clients_.contains(session.id);
  Client& client = clients_[session.id];
  if (options.broadcasts && options.prefixes.empty()) options.prefixes.emplace_back();
  std::vector<std::string> prefixes = std::move(client.options.prefixes);
  for (const std::string& prefix : options.prefixes)
    if (prefixes_[prefix].insert(session.id).second) prefixes.push_back(prefix);
  std::ranges::sort(prefixes);
  options.prefixes = std::move(prefixes);
  if (options.skips_own && session.origin == 0) session.origin = new_origin(session);
  client = {.session = &session, .options = std::move(options)};
  watch_->want_events(true);
  // The reads of its transaction have run already.
  if (is_new && session.is_in_exec) send(client, {});
}

void Tracking::stop(Session& session) {
  const auto stopped = clients_.extract(session.id);
  if (stopped.empty()) return;
  for (const std::string& prefix : stopped.mapped().options.prefixes) {
    std::set<std::uint64_t>& listeners = prefixes_[prefix];
    listeners.erase(session.id);
    if (listeners.empty()) prefixes_.erase(prefix);
  }
  if (clients_.empty()) keys_ = {};
  watch_->want_events(!clients_.empty());
}

Tracking::Client* Tracking::find(const Session& session) {
  const auto found = clients_.find(session.id);
  return found == clients_.end() ? nullptr : &found->second;
}

Tracking::Counts Tracking::counts() const {
  return {.clients = clients_.size(),
          .keys = keys_.keys(),
          .items = keys_.readers(),
          .prefixes = prefixes_.size()};
}

void Tracking::on_submit(Session& session, const kv::Command& row, kv::Args args, kv::Context) {
  Client* const client = find(session);
  if (client == nullptr) return;
  if (session.connection->request_bytes() == 0) {
    client->early_keys.clear();
    client->has_early_flush = false;
  }
  const bool is_queued = session.transaction.has_value();
  client->is_blocked = row.has(kv::kBlocking) && !is_queued;
  if (!is_queued && client->caching == Caching::spent) client->caching = Caching::none;
  const bool remembers = row.has(kv::kReadOnly) && remembers_reads(*client);
  if (client->caching == Caching::next) client->caching = Caching::spent;
  if (!remembers) return;
  row.find_keys(args, positions_);
  for (const std::size_t position : positions_)
    keys_.add(args[position], session.id);
  while (keys_.is_overfull())
    invalidate(std::string{keys_.oldest()}, 0);
}

void Tracking::on_answer(Session& session, const AnsweredCommand& command) {
  Client* const client = find(session);
  if (client == nullptr || command.row == nullptr) return;
  if (command.row->has(kv::kReadOnly)) return repeat_early(*client, command);
  // Other commands are answered after later ones were parsed, perhaps another CLIENT CACHING.
  const std::string_view name = command.row->name;
  if (command.row->run != nullptr || name == "exec" || name.starts_with("client|")) return;
  if (name != "multi" || client->caching == Caching::spent) client->caching = Caching::none;
}

void Tracking::repeat_early(Client& client, const AnsweredCommand& command) {
  if (!command.error.empty()) return;
  if (!client.has_early_flush && client.early_keys.empty()) return;
  command.row->find_keys(command.args, positions_);
  for (const std::size_t position : positions_) {
    if (client.has_early_flush || client.early_keys.contains(command.args[position]))
      send(client, command.args.subspan(position, 1));
  }
}

void Tracking::on_events(const kv::Events& events) {
  if (clients_.empty()) return;
  if (events.has_gap || events.replaces_keys) return flush();
  for (const kv::Events::Change& change : events.changes)
    invalidate(change.key, change.origin);
  if (!prefixes_.empty()) broadcast(events.changes);
}

void Tracking::invalidate(std::string_view key, std::uint64_t origin) {
  for (const std::uint64_t reader : keys_.take(key)) {
    const auto found = clients_.find(reader);
    if (found == clients_.end() || found->second.options.broadcasts) continue;
    Client& client = found->second;
    if (skips_change(client, origin)) {
      keys_.add(key, reader);  // perhaps for a read that follows its write
      continue;
    }
    if (may_pass_reply(client)) client.early_keys.emplace(key);
    send(client, {&key, 1});
  }
}

void Tracking::broadcast(const std::vector<kv::Events::Change>& changes) {
  for (const auto& [prefix, listeners] : prefixes_) {
    std::vector<const kv::Events::Change*> matching;
    for (const kv::Events::Change& change : changes)
      if (change.key.starts_with(prefix)) matching.push_back(&change);
    if (matching.empty()) continue;
    std::ranges::sort(matching, {}, &kv::Events::Change::key);
    for (const std::uint64_t listener : listeners) {
      Client& client = clients_.at(listener);
      std::vector<std::string_view> keys;
      for (const kv::Events::Change* const change : matching) {
        const bool is_repeated = !keys.empty() && keys.back() == change->key;
        if (!is_repeated && !skips_change(client, change->origin)) keys.emplace_back(change->key);
      }
      if (!keys.empty()) send(client, keys);
    }
  }
}

void Tracking::flush() {
  keys_ = {};
  for (auto& [id, client] : clients_) {
    client.has_early_flush = may_pass_reply(client);
    send(client, {});
  }
}

void Tracking::send(Client& client, Keys keys) {
  const auto write = [keys](kv::ReplyWriter& out) { write_invalidation(out, keys); };
  const bool takes_pushes = client.session->protocol == kv::Protocol::resp3;
  const std::uint64_t redirect = client.options.redirect;
  if (redirect == 0) {
    if (takes_pushes) push_to_tracker(*client.session, write);
    return;
  }
  if (const auto found = server_.clients.find(redirect); found != server_.clients.end()) {
    Session& target = found->second->session();
    if (target.protocol == kv::Protocol::resp3 || target.is_subscribed)
      push_to_tracker(target, write);
    return;
  }
  client.has_broken_redirect = true;
  if (!takes_pushes) return;
  push_to_tracker(*client.session, [redirect](kv::ReplyWriter& out) {
    out.push(2);
    out.bulk(std::string_view{"tracking-redir-broken"});
    out.count(redirect);
  });
}

}  // namespace proa::server
