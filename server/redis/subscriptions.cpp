#include "server/redis/subscriptions.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "kv/limits.hpp"
#include "server/redis/client_connection.hpp"
#include "server/redis/counted_replies.hpp"
#include "server/redis/pushes.hpp"

namespace proa::server {
namespace {

/// CLIENT REPLY does not silence a confirmation.
std::string as_reply(Session& session, bool is_silent, std::string confirmation) {
  if (is_silent && !confirmation.starts_with('-'))
    session.connection->push(SharedBytes::copy_of(confirmation));
  return confirmation;
}

}  // namespace

struct Subscriptions::OpenChange {
  std::uint64_t client = 0;
  Change change = {};
  bool is_silent = false;
  ReplyDone done = {};
  std::string confirmation = {};
};

Subscriptions::Subscriptions(ServerContext& server)
    : server_(server), watch_(std::make_shared<EventWatch>(server, &kv::Interest::messages, [this] {
        dismiss_all("this server has lost contact with the leader");
      })) {}

// ---- Subscribers ----

Subscriptions::Subscriber& Subscriptions::enter(Session& session) {
  Subscriber& subscriber = subscribers_[session.id];
  subscriber.session = &session;
  return subscriber;
}

void Subscriptions::leave_if_idle(Subscriber& subscriber) {
  if (subscriber.topics.size() == 0) subscribers_.erase(subscriber.session->id);
  watch_->want_events(!subscribers_.empty());
}

void Subscriptions::drop(Session& session) {
  const auto found = subscribers_.find(session.id);
  if (found == subscribers_.end()) return;
  Subscriber& subscriber = found->second;
  for (const TopicKind kind : kTopicKinds) {
    while (!subscriber.topics[kind].empty())
      set(subscriber, kind, std::string{subscriber.topics[kind].begin()->first}, false);
  }
  leave_if_idle(subscriber);
}

/// Libraries subscribe again on a new connection, but not after an error.
void Subscriptions::dismiss(Session& session) {
  drop(session);
  session.connection->dismiss();
}

void Subscriptions::dismiss_all(std::string_view why) {
  std::vector<Session*> sessions;
  for (const auto& [id, subscriber] : subscribers_)
    if (subscriber.topics.size() > 0) sessions.push_back(subscriber.session);
  if (sessions.empty()) return;
  server_.log(LogLevel::warn, "all subscribers are closed: " + std::string{why});
  for (Session* const session : sessions)
    dismiss(*session);
}

Subscriptions::Counts Subscriptions::counts() const {
  const auto has_topics = [](const auto& one) { return one.second.topics.size() > 0; };
  return {.clients = static_cast<std::size_t>(std::ranges::count_if(subscribers_, has_topics)),
          .channels = topics_[TopicKind::channel].size(),
          .patterns = topics_[TopicKind::pattern].size(),
          .shard_channels = topics_[TopicKind::shard_channel].size()};
}

std::size_t Subscriptions::count_of(const Session& session, TopicKind kind) const {
  const auto found = subscribers_.find(session.id);
  return found == subscribers_.end() ? 0 : found->second.topics[kind].size();
}

bool Subscriptions::all_of(const Session& session,
                           Fn<bool(TopicKind, std::string_view)> holds) const {
  const auto found = subscribers_.find(session.id);
  if (found == subscribers_.end()) return true;
  return std::ranges::all_of(kTopicKinds, [&](TopicKind kind) {
    return std::ranges::all_of(found->second.topics[kind],
                               [&](const auto& topic) { return holds(kind, topic.first); });
  });
}

// ---- The steps of a change ----

// The server first passes on the earlier messages, then makes the change, and confirms it when the
// leader counts it. So a client that sees a subscriber in a count can send it a message.
void Subscriptions::run(Session& session, Change change) {
  if (session.is_in_exec || (!change.adds && !session.is_subscribed)) {
    Subscriber& subscriber = enter(session);
    session.reply.text += as_reply(session, session.is_silent(), apply(subscriber, change));
    return leave_if_idle(subscriber);
  }
  auto start = [this, &session, change = std::move(change),
                is_silent = session.is_silent()](ReplyDone done) mutable {
    begin(session, std::move(change), is_silent, std::move(done));
  };
  session.later =
      std::make_unique<LateReply>(LateReply{.start = std::move(start),
                                            .abandon = [this, &session] { dismiss(session); },
                                            .has_deadline = true});
}

void Subscriptions::begin(Session& session, Change change, bool is_silent, ReplyDone done) {
  enter(session);
  watch_->want_events(true);
  watch_->catch_up(then(
      &Subscriptions::on_caught_up,
      std::make_shared<OpenChange>(session.id, std::move(change), is_silent, std::move(done))));
}

ReplyDone Subscriptions::then(Step step, std::shared_ptr<OpenChange> open) {
  return [weak = weak_from_this(), step, open = std::move(open)](Result<kv::Replies> before) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    const auto found = self->subscribers_.find(open->client);
    if (found == self->subscribers_.end())
      return open->done(refused(Errc::busy, "the connection is being closed"));
    if (before) return (*self.*step)(found->second, open);
    Session& session = *found->second.session;
    if (before.error().code != Errc::unsupported_by_leader) {
      self->dismiss(session);
      return open->done(std::move(before));
    }
    self->drop(session);
    open->done(one_reply("-ERR " + before.error().detail + "\r\n"));
  };
}

void Subscriptions::on_caught_up(Subscriber& subscriber, const std::shared_ptr<OpenChange>& open) {
  open->confirmation = apply(subscriber, open->change);
  subscriber.awaits_confirmation = true;
  ask_leader(
      subscriber.session->server,
      [](Replica& replica, ReplyDone done) { replica.confirm_subscribers(std::move(done)); },
      then(&Subscriptions::on_reported, open));
}

void Subscriptions::on_reported(Subscriber& subscriber, const std::shared_ptr<OpenChange>& open) {
  Session& session = *subscriber.session;
  open->done(one_reply(as_reply(session, open->is_silent, std::move(open->confirmation))));
  subscriber.awaits_confirmation = false;
  subscriber.held_bytes = 0;
  for (const SharedBytes& message : std::exchange(subscriber.held, {}))
    session.connection->push(message);
  leave_if_idle(subscriber);
}

// ---- Topics ----

/// Returns the confirmations, or an error.
std::string Subscriptions::apply(Subscriber& subscriber, const Change& change) {
  kv::ReplyBytes bytes;
  kv::ReplyWriter out{subscriber.session->protocol, &bytes};
  if (const std::string_view error = refusal_of(subscriber, change); !error.empty()) {
    out.error(error);
    return std::move(bytes.text);
  }
  const auto confirm = [&](std::optional<std::string_view> name) {
    const std::size_t sharded = subscriber.topics[TopicKind::shard_channel].size();
    out.push(3);
    out.bulk(change.command);
    out.bulk_or_nil(name);
    out.count(change.kind == TopicKind::shard_channel ? sharded
                                                      : subscriber.topics.size() - sharded);
  };
  std::vector<std::string> names = change.names;
  if (names.empty())
    std::ranges::copy(subscriber.topics[change.kind] | std::views::keys, std::back_inserter(names));
  if (names.empty()) confirm(std::nullopt);
  for (const std::string& name : names) {
    set(subscriber, change.kind, name, change.adds);
    confirm(name);
  }
  return std::move(bytes.text);
}

std::string_view Subscriptions::refusal_of(const Subscriber& subscriber,
                                           const Change& change) const {
  if (!change.adds) return {};
  std::size_t more = 0;
  for (const std::string& name : change.names) {
    if (name.size() > kv::kKeyBytesMax) return "ERR a channel or pattern has at most 64 KiB";
    if (!subscriber.topics[change.kind].contains(name)) more += name.size() + kBytesEach;
  }
  if (subscriber.bytes + more > kClientBytesMax)
    return "ERR the subscriptions of a client have at most 8 MiB";
  if (bytes_ + more > kServerBytesMax)
    return "ERR the subscriptions of a server have at most 48 MiB";
  return {};
}

void Subscriptions::set(Subscriber& subscriber, TopicKind kind, const std::string& name,
                        bool is_subscribed) {
  if (subscriber.topics[kind].contains(name) == is_subscribed) return;
  Session& session = *subscriber.session;
  Receivers& receivers = topics_[kind][name];
  const std::size_t bytes = name.size() + kBytesEach;
  if (is_subscribed) {
    subscriber.topics[kind].try_emplace(name);
    receivers.emplace(session.id, &subscriber);
    subscriber.bytes += bytes;
    bytes_ += bytes;
  } else {
    subscriber.topics[kind].erase(name);
    receivers.erase(session.id);
    subscriber.bytes -= bytes;
    bytes_ -= bytes;
  }
  session.is_subscribed = subscriber.topics.size() > 0;
  server_.replica->set_subscribers(kind, name, static_cast<std::uint32_t>(receivers.size()));
  if (receivers.empty()) topics_[kind].erase(name);
}

void Subscriptions::on_new_replica() const {
  for (const TopicKind kind : kTopicKinds) {
    for (const auto& [name, receivers] : topics_[kind])
      server_.replica->set_subscribers(kind, name, static_cast<std::uint32_t>(receivers.size()));
  }
}

// ---- Messages ----

void Subscriptions::on_events(const kv::Events& events) {
  if (events.has_gap) return dismiss_all("this server has missed messages");
  if (!watch_->has_caught_up()) return;
  for (const kv::Events::Message& message : events.messages) {
    const auto& names = topics_[message.is_sharded ? TopicKind::shard_channel : TopicKind::channel];
    if (const auto found = names.find(message.channel); found != names.end())
      deliver(found->second, message, nullptr);
    if (message.is_sharded) continue;
    for (const auto& [pattern, receivers] : topics_[TopicKind::pattern])
      if (matches_channel(pattern, message.channel)) deliver(receivers, message, &pattern);
  }
}

void Subscriptions::deliver(const Receivers& receivers, const kv::Events::Message& message,
                            const std::string* pattern) {
  Push push{[&](kv::ReplyWriter& out) {
    const std::string_view plain = message.is_sharded ? "smessage" : "message";
    out.push(pattern == nullptr ? 3 : 4);
    out.bulk(pattern == nullptr ? plain : "pmessage");
    if (pattern != nullptr) out.bulk(std::string_view{*pattern});
    out.bulk(std::string_view{message.channel});
    out.bulk(message.text);
  }};
  for (const auto& [id, subscriber] : receivers) {
    Session& session = *subscriber->session;
    if (!takes_push(session, subscriber->held_bytes)) continue;
    const SharedBytes& encoded = push.in(session.protocol);
    if (subscriber->awaits_confirmation) {
      subscriber->held.push_back(encoded);
      subscriber->held_bytes += encoded.size();
    } else {
      session.connection->push(encoded);
    }
  }
}

}  // namespace proa::server
