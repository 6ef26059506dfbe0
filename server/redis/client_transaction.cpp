#include <algorithm>
#include <utility>

#include "kv/limits.hpp"
#include "server/redis/client_connection.hpp"
#include "kv/level1/command_arguments.hpp"

// MULTI, EXEC, DISCARD and WATCH. The commands on keys are one entry of the log. The others run
// when it is answered, in their places between the replies. On the leader, a transaction of GETs is
// a read instead.

namespace proa::server {

/// The keys of WATCH, until the replica has told when each was changed.
struct ClientConnection::Watching {
  std::vector<WatchedByClient> keys = {};
  std::size_t asked = 0;  ///< the keys from here on still point into the request
  std::size_t unanswered = 0;
  std::vector<Result<kv::Reply>> failures = {};
  std::uint64_t number = 0;  ///< of its reply
  ReplyDone done = {};
};

/// A transaction whose commands on keys are answered, until the others have run.
struct ClientConnection::Completing {
  std::uint64_t number = 0;  ///< of its reply
  std::vector<QueuedCommand> commands = {};
  TransactionReplies replies = {};  ///< one for each command
  std::size_t next = 0;             ///< of the commands
  std::size_t encoded_bytes = 0;
};

namespace {

/// The first step of complete() may take so many times long_work_max. So no other client comes
/// between a few commands, such as INFO and CONFIG RESETSTAT.
constexpr int kFirstStepFactor = 4;
/// Raft takes no larger entry. A compressed dump may be 88 times as short as its value.
constexpr std::size_t kRestoredBytesMax = std::size_t{64} << 20;
/// WATCH needs a read for each key. A million of them at once would keep the loop for a second.
constexpr std::size_t kWatchedKeysPerBatch = 8192;
/// With at most so many commands, OK and QUEUED leave together with the reply to EXEC, which
/// saves a write to the socket. A longer transaction sends them at once, so the client parses them
/// during the commit.
constexpr std::size_t kShortTransactionMax = 16;

std::size_t restored_bytes_of(const DataRequest& request) {
  const auto* const restore = std::get_if<kv::RestoreCommand>(std::get_if<kv::Command>(&request));
  return restore == nullptr ? 0 : restore->value.size();
}

bool is_step(const QueuedCommand& queued) {
  return std::holds_alternative<DataCommand>(queued.command->run) && queued.refusal.empty();
}

std::vector<kv::WatchedKey> keys_watched_in(const Session& session) {
  std::vector<kv::WatchedKey> keys;
  for (const WatchedByClient& one : session.watched)
    keys.push_back({.key = one.key, .version = one.version});
  return keys;
}

}  // namespace

void ClientConnection::queue_in_transaction(const CommandSpec& command) {
  Transaction& transaction = *session_.transaction;
  const bool full = transaction.bytes + session_.watched_bytes + request_->bytes >
                        session_.server->options.request.request_bytes ||
                    transaction.commands.size() >= kv::kStepsPerTransactionMax;
  if (full) return refuse_command("ERR the transaction is too large");
  transaction.bytes += request_->bytes;
  transaction.writes = transaction.writes || command.writes;
  transaction.has_only_gets =
      transaction.has_only_gets && command.name == "get" && keys_fit(request_->arguments);
  transaction.commands.push_back(
      {.command = &command, .arguments = std::move(request_->arguments)});
  reply_before_exec("+QUEUED\r\n");
}

void ClientConnection::reply_before_exec(std::string text) {
  if (!session_.is_silent()) session_.transaction->reply_bytes += text.size();
  reply_encoded(std::move(text));
}

bool ClientConnection::control_transaction(TransactionControl command, Arguments arguments) {
  const bool open = session_.transaction.has_value();
  switch (command) {
    case TransactionControl::begin:
      if (open) {
        reply_error("ERR MULTI calls can not be nested");
      } else {
        session_.transaction.emplace();
        reply_before_exec("+OK\r\n");
      }
      return true;
    case TransactionControl::discard:
      if (!open) {
        reply_error("ERR DISCARD without MULTI");
      } else {
        end_transaction();
        reply_encoded("+OK\r\n");
      }
      return true;
    case TransactionControl::execute:
      if (!open) {
        reply_error("ERR EXEC without MULTI");
        return true;
      }
      return execute_transaction();
    case TransactionControl::watch:
      open ? reply_error("ERR WATCH inside MULTI is not allowed") : watch(arguments);
      return true;
  }
  return true;
}

void ClientConnection::end_transaction() {
  session_.transaction.reset();
  session_.forget_watched();
}

ExpectedReply ClientConnection::expected_reply_to_exec() const {
  ExpectedReply expected = expected_reply();
  expected.request_bytes += session_.transaction->bytes;
  if (session_.transaction->commands.size() <= kShortTransactionMax)
    expected.held_bytes = static_cast<std::uint16_t>(session_.transaction->reply_bytes);
  return expected;
}

/// Not on a follower: if it lags, it gets large replies of the leader only through the log.
bool ClientConnection::may_execute_as_mget() const {
  const Transaction& transaction = *session_.transaction;
  return transaction.has_only_gets && !transaction.commands.empty() && session_.watched.empty() &&
         session_.server->replica->leads();
}

/// MGET has the same reply, and also reads its keys at one moment.
bool ClientConnection::execute_as_mget() {
  kv::Query query{.kind = kv::QueryKind::values};
  query.keys.reserve(session_.transaction->commands.size());
  for (const QueuedCommand& get : session_.transaction->commands)
    query.keys.push_back(get.arguments[1]);
  if (!add_to_batch(std::move(query), expected_reply_to_exec())) return false;
  end_transaction();
  return true;
}

bool ClientConnection::execute_transaction() {
  if (session_.transaction->has_error) {
    end_transaction();
    reply_error("EXECABORT Transaction discarded because of previous errors.");
    return true;
  }
  if (session_.watch_has_failed) {
    end_transaction();
    session_.writer().nil_array();
    reply_encoded(std::exchange(session_.reply, {}));
    return true;
  }
  if (may_execute_as_mget()) return execute_as_mget();
  std::vector<QueuedCommand>& commands = session_.transaction->commands;
  const bool has_local = !std::ranges::all_of(commands, is_step);
  if (in_flight(Route::read) > 0) return wait_for(Wait::reads);
  if (has_local && unanswered() > 0) return wait_for(Wait::replies);
  runs_alone_ = has_local;

  ExpectedReply expected = expected_reply_to_exec();
  if (has_local) expected.held_bytes = 0;  // these commands may take many turns
  std::size_t restored_bytes = 0;
  kv::TransactionCommand command{.watched = keys_watched_in(session_)};
  command.steps.reserve(commands.size());
  std::vector<DataRequest> requests;
  requests.reserve(commands.size());
  for (QueuedCommand& queued : commands) {
    const auto* const parse = std::get_if<DataCommand>(&queued.command->run);
    if (parse == nullptr) continue;
    const DataRequest& request = requests.emplace_back((*parse)(queued.arguments));
    if (const auto* const refusal = std::get_if<kv::Refusal>(&request)) {
      queued.refusal = refusal->text;
    } else {
      command.steps.push_back(step_of(request));
    }
    expected.padding_bytes += padding_of(request);
    restored_bytes += restored_bytes_of(request);
    if (restored_bytes > kRestoredBytesMax) {
      end_transaction();
      reply_error("ERR the values that the transaction restores have more than " +
                  std::to_string(kRestoredBytesMax) + " bytes; use several transactions");
      return true;
    }
  }
  const bool needs_log = !command.steps.empty() || !command.watched.empty();
  const bool has_all_replies = command.steps.size() == commands.size();
  const kv::Command whole = std::move(command);
  const SharedBytes entry = needs_log ? kv::encode_command(whole) : SharedBytes{};
  const std::optional<kv::MemoryNeed> need = kv::plain_memory_need(whole);
  if (has_all_replies) commands.clear();
  expected.transaction = std::make_unique<Transaction>(std::move(*session_.transaction));
  end_transaction();
  if (needs_log) {
    add_write(entry, need, Route::write, std::move(expected));
  } else {
    reply_to_transaction(replies_.add(std::move(expected)), kv::Replies{}, false);
  }
  return true;
}

/// Nil: a watched key has changed.
void ClientConnection::reply_to_transaction(std::uint64_t number, kv::Reply reply, bool from_log) {
  ExpectedReply& expected = replies_.at(number);
  if (std::holds_alternative<kv::Nil>(reply)) {
    resp::ReplyWriter{expected.protocol, expected.reply.emplace<std::string>()}.nil_array();
    return;
  }
  const std::unique_ptr<Transaction> transaction = std::move(expected.transaction);
  const auto steps =
      static_cast<std::size_t>(std::ranges::count_if(transaction->commands, is_step));
  auto* const replies = std::get_if<kv::Replies>(&reply);
  if (replies == nullptr || replies->all.size() != steps || steps == transaction->commands.size()) {
    expected.reply = std::move(reply);
    return;
  }
  // Without the log, this is still the step in which EXEC was handled.
  const bool waits = from_log && is_long(*transaction) && !session_.server->long_work->may_begin();
  Completing rest{.number = number, .commands = std::move(transaction->commands)};
  auto next = replies->all.begin();
  for (const QueuedCommand& queued : rest.commands)
    is_step(queued) ? rest.replies.emplace_back(std::move(*next++)) : rest.replies.emplace_back();
  ++in_flight(Route::server);
  waits ? complete_later(std::move(rest)) : complete(std::move(rest));
}

void ClientConnection::complete(Completing rest) {
  const ServerContext& server = *session_.server;
  const bool is_first_step = rest.next == 0;
  const Instant end = server.runtime->now() + kFirstStepFactor * server.options.long_work_max;
  ExpectedReply& expected = replies_.at(rest.number);
  for (bool has_time = true; rest.next < rest.commands.size(); ++rest.next) {
    QueuedCommand& queued = rest.commands[rest.next];
    if (is_step(queued)) continue;
    if (!is_first_step) has_time = server.long_work->may_begin();
    if (!has_time) return complete_later(std::move(rest));
    const bool is_full = rest.encoded_bytes >= server.options.bytes_in_flight_max;
    if (is_full) queued.refusal = "ERR not executed: the replies of the transaction are too large";
    std::string encoded = run_queued(queued);
    rest.encoded_bytes += encoded.size();
    replies_.count(expected, encoded.size());
    rest.replies[rest.next] = std::move(encoded);
    has_time = server.runtime->now() < end;
  }
  --in_flight(Route::server);
  expected.reply = std::move(rest.replies);
  if (session_.quits) finish();
}

void ClientConnection::complete_later(Completing rest) {
  session_.server->long_work->wait([weak = weak_from_this(), rest = std::move(rest)]() mutable {
    const auto self = weak.lock();
    if (self == nullptr || !self->stream_.is_open()) return;
    self->complete(std::move(rest));
    self->flush_later();
  });
}

/// Runs a command that needs no keys, and returns its encoded reply.
std::string ClientConnection::run_queued(const QueuedCommand& queued) {
  if (queued.refusal.empty()) {
    const LocalCommand answer = local_command(*queued.command);
    answer(session_, queued.arguments);
  } else {
    session_.writer().error(queued.refusal);
  }
  if (session_.reply.starts_with('-')) ++session_.server->counters.error_replies;
  return std::exchange(session_.reply, {});
}

void ClientConnection::watch(Arguments arguments) {
  if (const DataRequest checked = parse_exists(arguments);
      const auto* const refusal = std::get_if<kv::Refusal>(&checked)) {
    return refuse_watch(refusal->text);
  }
  const Arguments keys = arguments.subspan(1);
  const bool full =
      session_.watched.size() + keys.size() > kv::kKeysPerCommandMax ||
      session_.watched_bytes + request_->bytes > session_.server->options.request.request_bytes;
  if (full) return refuse_watch("ERR too many watched keys");
  session_.watched_bytes += request_->bytes;
  const auto watching = std::make_shared<Watching>(Watching{
      .number = replies_.next_number(), .done = await_reply(Route::server, expected_reply())});
  watching->keys.reserve(keys.size());
  for (const SharedBytes& key : keys)
    watching->keys.push_back({.key = key});
  read_next_watched(watching);
}

void ClientConnection::read_next_watched(const std::shared_ptr<Watching>& watching) {
  const std::size_t first = watching->asked;
  watching->unanswered = std::min(watching->keys.size() - first, kWatchedKeysPerBatch);
  watching->asked += watching->unanswered;
  for (std::size_t i = first; i < watching->asked; ++i) {
    SharedBytes& key = watching->keys[i].key;
    key = SharedBytes::copy_of(key);
    reads_.push_back({.query = {.kind = kv::QueryKind::modified, .keys = {key}},
                      .done = [weak = weak_from_this(), watching, i](Result<kv::Reply> reply) {
                        const auto self = weak.lock();
                        if (self != nullptr) self->on_watched(watching, i, std::move(reply));
                      }});
  }
}

/// Also looks into the socket: the connection may have waited for LongWork instead of receiving.
bool ClientConnection::has_further_input() {
  if (unread_bytes() == 0 && stream_.is_open() && !is_finishing_) {
    receive();
    if (wait_ == Wait::nothing) wait_for(Wait::room);  // so that flush() handles these bytes
  }
  return unread_bytes() > 0;
}

/// A client that has sent nothing more sees the error before it decides.
void ClientConnection::refuse_watch(std::string_view error) {
  if (has_further_input()) session_.watch_has_failed = true;
  reply_error(error);
}

void ClientConnection::on_watched(const std::shared_ptr<Watching>& watching, std::size_t position,
                                  Result<kv::Reply> reply) {
  if (!replies_.is_open(watching->number)) return;
  if (const auto* const version = reply ? std::get_if<std::int64_t>(&*reply) : nullptr) {
    watching->keys[position].version = *version;
  } else {
    watching->failures.push_back(std::move(reply));
  }
  if (--watching->unanswered > 0) return;
  if (!watching->failures.empty()) {
    if (request_ || has_further_input()) session_.watch_has_failed = true;  // see refuse_watch
    return watching->done(std::move(watching->failures.front()));
  }
  if (watching->asked < watching->keys.size()) {
    read_next_watched(watching);
    return flush_later();
  }
  std::ranges::move(watching->keys, std::back_inserter(session_.watched));
  watching->done(kv::Reply{kv::Ok{}});
}

}  // namespace proa::server
