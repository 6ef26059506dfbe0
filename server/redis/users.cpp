#include "server/redis/users.hpp"

#include <algorithm>
#include <utility>

#include "kv/users/rights.hpp"
#include "server/redis/blocked_clients.hpp"
#include "server/redis/client_connection.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/subscriptions.hpp"
#include "server/redis/tracking.hpp"

namespace proa::server {
namespace {

std::shared_ptr<const kv::User> with_password_of(const Access& access, kv::User user) {
  if (!access.password_hash().empty() && !user.needs_password) {
    user.needs_password = true;
    user.password_hashes = {access.password_hash()};
  }
  return std::make_shared<const kv::User>(std::move(user));
}

}  // namespace

Users::Users(ServerContext& server)
    : server_(server),
      unchanged_default_(with_password_of(server.options.access, kv::User::unchanged_default())),
      default_(unchanged_default_) {}

// ---- The applied users ----

void Users::refresh() {
  const std::shared_ptr<const kv::Hash> texts = server_.replica->users();
  if (texts == nullptr || !stored_.set_texts(texts)) return;
  auto next = with_password_of(server_.options.access, *stored_.find(kv::kDefaultUser));
  if (*next != *default_) default_ = std::move(next);
  for (const auto& [id, client] : server_.clients)
    review(client->session());
}

void Users::catch_up(CaughtUp done) {
  waiting_.push_back(std::move(done));
  if (waiting_.size() > 1) return;
  server_.runtime->loop().post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->ask_replica();
  });
}

void Users::ask_replica() {
  struct Question {
    std::vector<CaughtUp> waiting = {};
    TimerId timer = {};
  };
  const auto question = std::make_shared<Question>(std::exchange(waiting_, {}));
  const auto end = [weak = weak_from_this(), question](Result<void> result) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->server_.runtime->cancel_timer(std::exchange(question->timer, {}));
    if (!result) result.error().outcome = Outcome::not_executed;
    self->refresh();
    for (CaughtUp& done : std::exchange(question->waiting, {}))
      done(result);
  };
  question->timer = server_.runtime->start_timer(
      server_.runtime->now() + server_.answer_limit(), [weak = weak_from_this(), end] {
        if (const auto self = weak.lock()) end(fail(self->server_.replica->cause_of_delay()));
      });
  server_.replica->await_acknowledged(end);
}

std::shared_ptr<const kv::User> Users::find(std::string_view name) {
  return name == kv::kDefaultUser ? default_ : stored_.find(name);
}

std::shared_ptr<const kv::User> Users::find_for(const Session& session, std::string_view name) {
  const bool is_unlocked =
      name == kv::kDefaultUser && server_.options.access.unlocks_default_user_for(session.remote);
  return is_unlocked ? unchanged_default_ : find(name);
}

// ---- Clients ----

void Users::begin_as_default(Session& session) {
  set_user(session, kv::kDefaultUser, find_for(session, kv::kDefaultUser));
  session.needs_login = !session.user->accepts({});
  session.login = {};
}

void Users::set_user(Session& session, std::string_view name,
                     std::shared_ptr<const kv::User> user) {
  session.user_name = std::string{name};
  session.may_do_everything = user->may_do_everything();
  session.user = std::move(user);
}

void Users::review(Session& session) {
  ClientConnection& connection = *session.connection;
  if (auto user = find_for(session, session.user_name);
      user == nullptr || user->created != session.user->created) {
    session.needs_login = true;
    connection.dismiss();
  } else if (user != session.user) {
    set_user(session, session.user_name, std::move(user));
    if (!session.login.is_confirmed)
      session.needs_login = !session.user->accepts(session.login.password_hash);
    if (!may_keep_listening(session)) connection.dismiss();
  }
  const ClientBatch& batch = connection.batch();
  if (batch.late_reply() == nullptr) return;
  if (check_open_requests(session)) return server_.blocked->renew_rights(session);
  // A blocked client must still get an element that it has taken. Other replies must not leave.
  (batch.front().flags & kv::kBlocking) != 0 ? connection.dismiss() : connection.disconnect();
}

bool Users::may_keep_listening(const Session& session) const {
  const bool monitors = server_.monitors->contains(session.id);
  if (session.needs_login)
    return !monitors && !session.is_subscribed && server_.tracking->find(session) == nullptr;
  if (session.may_do_everything) return true;
  if (monitors && kv::denial_of(*session.user, *all_commands().find("monitor"), {})) return false;
  return server_.subscriptions->all_of(session, [&](TopicKind kind, std::string_view name) {
    return kv::may_listen_to(*session.user, name, kind == TopicKind::pattern);
  });
}

std::string Users::refusal_of(const Session& session, const kv::Command& row, kv::Args args) {
  const std::optional<kv::Denial> denial = kv::denial_of(*session.user, row, args);
  if (!denial) return {};
  const std::string text = denial->text(session.user_name);
  if (denial->reason > kv::Denial::Reason::channel) return "ERR " + text;
  denials_.add(session, *denial);
  return "NOPERM " + text;
}

Result<void> Users::check_open_requests(Session& session) {
  const ClientBatch& batch = session.connection->batch();
  for (const BatchedRequest& request : batch.open()) {
    for (const HeldCommands::Step& step : batch.steps_of(request)) {
      if (session.needs_login && !step.command->has(kv::kNoAuth))
        return refused(kRightsHaveChanged, kNeedsLogin);
      std::string why = refusal_of(session, *step.command, batch.args_of(step));
      if (why.empty()) continue;
      if (batch.open().size() > 1) why += "; the commands that were sent with it are not executed";
      return refused(kRightsHaveChanged, std::move(why));
    }
  }
  session.users_version = version();
  return {};
}

void Users::on_answer(Session& session, const AnsweredCommand& command) {
  const kv::Command* const row = command.row;
  if (row == nullptr || !command.has_run) return;
  // The server's commands of a transaction run last, so perhaps after the review of a change.
  if (session.is_in_exec && session.users_version != version()) {
    const bool has_lost_right =
        session.needs_login
            ? !may_keep_listening(session)
            : row->has(kv::kPubSub) && kv::denial_of(*session.user, *row, command.args);
    if (has_lost_right) session.connection->dismiss();
  }
  if (!row->has(kv::kAdmin | kv::kScript)) return;
  if (row->has(kv::kScript)) return denials_.add_from_script(session, command.error);
  if (row->is_entry() && row->name.starts_with("acl|") && command.error.empty())
    on_changed_by(session);
}

/// The store has run the client's command, so its login was valid. As in Redis, it stays so, and
/// the next command of this client has the new rights, also on a follower.
void Users::on_changed_by(Session& session) {
  session.login.is_confirmed = true;
  if (session.user_name == kv::kDefaultUser) session.needs_login = false;
  if (std::exchange(session.awaits_users, true)) return;
  // After an error the store still refuses what the old rights would allow.
  catch_up([weak = session.connection->weak_from_this()](const Result<void>&) {
    const auto connection = weak.lock();
    if (connection == nullptr) return;
    connection->session().awaits_users = false;
    connection->flush_later();
  });
}

void reply_when_caught_up(Session& session, WhenCaughtUp then) {
  auto start = [&session, then = std::move(then)](ReplyDone done) mutable {
    session.server->users->catch_up([weak = session.connection->weak_from_this(),
                                     then = std::move(then),
                                     done = std::move(done)](const Result<void>& result) mutable {
      if (const auto connection = weak.lock()) then(connection->session(), result, std::move(done));
    });
  };
  session.later = std::make_unique<LateReply>(LateReply{.start = std::move(start)});
}

}  // namespace proa::server
