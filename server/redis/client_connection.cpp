#include "server/redis/client_connection.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "server/redis/command_facts.hpp"
#include "server/redis/local_commands.hpp"
#include "server/redis/query_in_log.hpp"
#include "server/replica/fail_all.hpp"
#include "server/replica/memory_budget.hpp"

namespace proa::server {

namespace {
constexpr std::size_t kReceiveChunkBytes = std::size_t{16} << 10;
/// Of a batch with several reads. A follower sends it to the leader in one call.
constexpr std::size_t kReadBatchBytesMax = std::size_t{1} << 20;
/// A client without the password gets no more memory for the replies that it does not read.
constexpr std::size_t kUnsentBytesBeforeLoginMax = 1024;

/// A web page can make a browser send an HTTP request here, whose body would be read as commands.
/// Such a request begins with POST or soon has the line `Host:`.
bool is_http(ByteView word) { return same_word(word, "POST") || same_word(word, "Host:"); }

/// The reply points to values of the store.
bool shares_values(const kv::Query& query) {
  return query.kind == kv::QueryKind::value || query.kind == kv::QueryKind::values;
}

/// These run at once, also in a transaction.
bool ends_transaction(const CommandSpec& command) {
  return command.name == "quit" || command.name == "reset";
}

bool is_queued(const Session& session, const CommandSpec& command) {
  return session.transaction && !std::holds_alternative<TransactionControl>(command.run) &&
         !ends_transaction(command);
}
}  // namespace

ClientConnection::ClientConnection(Session session, std::unique_ptr<Stream> stream,
                                   Fn<void()> closed)
    : session_(std::move(session)),
      stream_(std::move(stream)),
      closed_(std::move(closed)),
      received_(kReceiveChunkBytes),
      parser_(session_.server->options.request) {}

std::size_t ClientConnection::unanswered() const {
  return std::ranges::fold_left(in_flight_, std::size_t{0}, std::plus{});
}

void ClientConnection::await_bytes() {
  stream_.await_bytes<&ClientConnection::on_readable>(weak_from_this());
}

void ClientConnection::on_readable() {
  if (is_finishing_) {
    discard_input();
    return flush_later();
  }
  if (!may_receive()) return;
  receive();
  if (input_ended_ && drop_if_reset()) return;
  handle_requests();
  // Without a wait in FlushQueue: the client may connect again, and must not count twice.
  if (input_ended_ && is_done()) end();
}

void ClientConnection::receive() {
  if (input_ended_) return;
  session_.active_at = session_.server->runtime->now();
  no_leader_.reset();
  if (!request_) received_at_ = session_.active_at;
  if (!request_ && unanswered() == 0) overdue_.reset();
  if (replies_.empty() && !request_ && unread_bytes() == 0) {
    pipeline_start_ = replies_.next_number();
    memory_wait_ = MemoryWait::none;
  }
  std::span<std::byte> space = received_.space();
  if (!receives_much_) space = space.first(std::min(space.size(), kReceiveChunkBytes));
  const auto arrived = stream_->read_some(space);
  if (arrived) {
    received_.received(*arrived);
  } else {
    log_end(arrived.error());
    input_ended_ = true;
  }
  receives_much_ = unread_bytes() >= kReceiveChunkBytes;
}

void ClientConnection::handle_requests() {
  wait_ = Wait::nothing;
  count_memory();
  session_.server->check_memory();
  step_bytes_ = unread_bytes();  // a pipeline waits as a whole, so that it stays one batch
  // flush() must find that the client does not read before short replies fill the outbox.
  for (std::size_t handled = 1; handle_next_request(); ++handled) {
    if (handled < session_.server->options.commands_in_flight_max) continue;
    wait_for(Wait::room);
    break;
  }
  submit_batches();
  flush_later();
}

bool ClientConnection::has_room() const {
  const RedisServerOptions& options = session_.server->options;
  const std::size_t unsent_max =
      session_.needs_login ? kUnsentBytesBeforeLoginMax : options.unsent_bytes_max;
  return !is_finishing_ && replies_.size() < options.commands_in_flight_max &&
         replies_.request_bytes() + replies_.padding_bytes() < options.bytes_in_flight_max &&
         outbox_.counted_bytes() + replies_.reply_bytes() < unsent_max;
}

bool ClientConnection::may_need_log(const CommandSpec& command) const {
  if (session_.transaction)
    return command.name == "exec" && (!may_execute_as_mget() || in_flight(Route::write) > 0);
  return std::holds_alternative<DataCommand>(command.run) &&
         (command.writes || in_flight(Route::write) > 0);
}

bool ClientConnection::wait_for_share() {
  if (!std::exchange(awaits_share_, true)) {
    session_.server->open_writes->wait([weak = weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr || !self->stream_.is_open()) return;
      self->awaits_share_ = false;
      self->share_bytes_ = OpenWrites::kBytesPerShare;
      self->handle_requests();
      self->share_bytes_ = 0;
    });
  }
  return wait_for(Wait::other_clients);
}

bool ClientConnection::wait_for(Wait what) {
  wait_ = what;
  return false;
}

bool ClientConnection::wait_is_over() const {
  if (!has_room()) return false;
  switch (wait_) {
    case Wait::nothing:
    case Wait::other_clients:
      return false;
    case Wait::room:
      return true;
    case Wait::reads:
      return in_flight(Route::read) == 0;
    case Wait::replies:
      return unanswered() == 0;
    case Wait::pause:
      return !is_paused(*paused_);
  }
  return true;
}

// False: the next request has to wait, for its bytes or for replies.
bool ClientConnection::handle_next_request() {
  if (!has_room()) return wait_for(Wait::room);
  if (!request_) {
    parser_.set_before_login(session_.needs_login);
    auto request = parser_.next(received_.unread());
    if (!request) {
      refuse_malformed(request.error());
      return false;
    }
    if (!request->has_value()) return await_rest();
    upload_bytes_ = 0;
    request_ = std::move(**request);
    const bool is_kept = !request_->arguments.empty();
    received_.take(request_->bytes,
                   is_kept ? ReceiveBuffer::Taken::kept : ReceiveBuffer::Taken::copied);
  }
  if (!handle(*request_)) return false;
  request_.reset();
  return true;
}

/// The next request is incomplete.
bool ClientConnection::await_rest() {
  if (input_ended_ || has_memory_for_upload()) {
    input_ended_ ? finish() : await_bytes();
    return false;
  }
  if (in_flight(Route::write) > 0) return wait_for(Wait::replies);  // they may free memory
  parser_.refuse(received_.unread(), kOutOfMemory);
  return true;
}

void ClientConnection::refuse_malformed(const Error& error) {
  session_.server->log(LogLevel::warn, "client " + session_.remote + " is closed: " + error.detail);
  refuse("ERR " + error.detail);
}

void ClientConnection::refuse_http() {
  session_.server->log(LogLevel::warn, "client " + session_.remote +
                                           " is closed: it sent an HTTP request, perhaps from a "
                                           "browser; this port speaks the Redis protocol only");
  finish();
}

bool ClientConnection::handle(const resp::Request& request) {
  if (runs_alone_ && unanswered() > 0) return wait_for(Wait::replies);
  runs_alone_ = false;
  const Arguments arguments = request.arguments;
  const ChosenCommand chosen = arguments.empty() ? ChosenCommand{} : choose_command(arguments);
  if (!may_handle(chosen.command)) return wait_for(Wait::other_clients);
  if (!request.refusal.empty()) {
    const bool is_watch = request.skips_watch && !session_.transaction;
    is_watch ? refuse_watch(request.refusal) : refuse_command(request.refusal);
    session_.advance_reply_mode();
    return true;
  }
  if (arguments.empty()) return true;
  if (chosen.command == nullptr && is_http(arguments.front())) {
    refuse_http();
    return true;
  }
  const std::string error = chosen.error.empty() ? refusal_of(*chosen.command) : chosen.error;
  if (awaits_memory(chosen.error.empty() && lacks_memory(*chosen.command)))
    return wait_for(Wait::replies);
  if (!error.empty()) {
    refuse_command(error, chosen.command);
  } else {
    if (overdue_ == nullptr && is_paused(*chosen.command)) {
      paused_ = chosen.command;
      return wait_for(Wait::pause);
    }
    session_.last_command = chosen.command->name;
    if (!run(*chosen.command, arguments)) return false;
    ++session_.server->counters.commands;
  }
  session_.advance_reply_mode();
  return true;
}

/// Why the command must not run now. Empty: it may.
std::string ClientConnection::refusal_of(const CommandSpec& command) const {
  if (session_.needs_login && !has_flag(command.name, "no_auth"))
    return "NOAUTH Authentication required.";
  // No command on keys has this flag, and has_flag is slow.
  if (is_queued(session_, command) && local_command(command) != nullptr &&
      has_flag(command.name, "no_multi")) {
    return "ERR Command not allowed inside a transaction";
  }
  return session_.server->is_out_of_memory() && lacks_memory(command) ? kOutOfMemory : "";
}

/// As far as this server sees. A transaction that only deletes needs none.
bool ClientConnection::lacks_memory(const CommandSpec& command) const {
  if (!session_.server->is_full()) return false;
  if (!session_.transaction) return adds_data(&command);
  if (command.name == "exec")
    return std::ranges::any_of(session_.transaction->commands, adds_data, &QueuedCommand::command);
  return adds_data(&command) || (is_queued(session_, command) && !command.writes);
}

void ClientConnection::refuse_command(const std::string& error, const CommandSpec* command) {
  if (command == nullptr || command->name != "exec") {
    if (session_.transaction) session_.transaction->has_error = true;
    return reply_error(error);
  }
  end_transaction();
  reply_error("EXECABORT Transaction discarded because of: " +
              error.substr(error.starts_with("ERR ") ? 4 : 0));
}

bool ClientConnection::is_paused(const CommandSpec& command) const {
  const ServerContext& server = *session_.server;
  if (server.pause.until == Instant{} || server.runtime->now() >= server.pause.until) return false;
  const bool writes = command.writes || (command.name == "exec" && session_.transaction &&
                                         session_.transaction->writes);
  return writes || !server.pause.only_writes;
}

bool ClientConnection::run(const CommandSpec& command, Arguments arguments) {
  if (command.runs_alone && unanswered() > 0) return wait_for(Wait::replies);
  if (!session_.server->open_writes->may_add() && overdue_ == nullptr && may_need_log(command))
    return wait_for_share();
  runs_alone_ = command.runs_alone;
  if (const auto* const control = std::get_if<TransactionControl>(&command.run)) {
    return control_transaction(*control, arguments);
  }
  if (session_.transaction && !ends_transaction(command)) {
    queue_in_transaction(command);
    return true;
  }
  if (const auto* const parse = std::get_if<DataCommand>(&command.run)) {
    return add_to_batch((*parse)(arguments), expected_reply());
  }
  run_local(local_command(command), arguments);
  return true;
}

void ClientConnection::run_local(LocalCommand command, Arguments arguments) {
  command(session_, arguments);
  if (Fn<void(ReplyDone)> later = std::exchange(session_.later, {})) {
    ExpectedReply expected = expected_reply();
    expected.has_limit = false;  // SAVE takes as long as the data needs
    return later(await_reply(Route::server, std::move(expected)));
  }
  if (session_.reply.starts_with('-')) ++session_.server->counters.error_replies;
  reply_encoded(std::exchange(session_.reply, {}));
  if (session_.quits) finish();
}

bool ClientConnection::add_to_batch(DataRequest request, ExpectedReply expected) {
  if (const auto* const refusal = std::get_if<kv::Refusal>(&request)) {
    reply_error(refusal->text);
    return true;
  }
  const auto* const command = std::get_if<kv::Command>(&request);
  if (command != nullptr && !reads_.empty()) move_reads_to_log();
  const bool joins_reads =
      command == nullptr && replies_.request_bytes() + expected.request_bytes <= kReadBatchBytesMax;
  if (in_flight(Route::read) > 0 && !joins_reads) return wait_for(Wait::reads);
  const bool may_overtake =
      command == nullptr && in_flight(Route::write) == 0 && in_flight(Route::logged_read) > 0;
  if (may_overtake) return wait_for(Wait::replies);
  const Route route = command != nullptr            ? Route::write
                      : in_flight(Route::write) > 0 ? Route::logged_read
                                                    : Route::read;
  if (route == Route::read) {
    const bool is_shared = shares_values(std::get<kv::Query>(request));
    expected.shares_values = is_shared;
    reads_.push_back({.query = std::move(std::get<kv::Query>(request)),
                      .done = await_reply(route, std::move(expected))});
    if (!is_shared) allow_giving_back(reads_.back());
    return true;
  }
  if (const auto needed = size_if_combined(request, expected.request_bytes)) {
    combine(std::move(request), *needed, route, std::move(expected));
    return true;
  }
  expected.padding_bytes = padding_of(request);
  // The leader would refuse it, although the writes before it may free memory or need none.
  if (expected.padding_bytes > 0 && in_flight(Route::write) > 0 &&
      session_.server->is_full(replies_.padding_bytes() + expected.padding_bytes)) {
    return wait_for(Wait::replies);
  }
  const SharedBytes entry = command != nullptr ? kv::encode_command(*command)
                                               : encode_as_command(std::get<kv::Query>(request));
  add_write(entry, command != nullptr ? kv::plain_memory_need(*command) : kv::MemoryNeed{}, route,
            std::move(expected));
  return true;
}

void ClientConnection::allow_giving_back(Read& read) {
  read.give_back = [weak = weak_from_this(), given_up = reads_given_up_](std::vector<Read> rest) {
    const auto self = weak.lock();
    if (self == nullptr || self->reads_given_up_ != given_up) return;
    self->allow_giving_back(rest.front());
    std::ranges::move(self->reads_, std::back_inserter(rest));
    self->reads_ = std::move(rest);
    self->reads_await_room_ = true;
    self->flush_later();
  };
}

void ClientConnection::submit_batches() {
  Replica& replica = *session_.server->replica;
  end_combining();
  const std::optional<Error> refusal = refusal_of_batches();
  if (!writes_.empty()) {
    std::vector<Write> batch = std::exchange(writes_, {});
    refusal ? fail_all(batch, *refusal) : replica.write(std::move(batch));
  }
  if (reads_await_room_) {
    if (replies_await_room()) return;
    reads_await_room_ = false;
  }
  // The replica answers batches of reads in any order, so it gets one at a time.
  const bool has_reads = in_flight(Route::read) > reads_.size();
  if (reads_.empty() || has_reads) return;
  std::vector<Read> batch = std::exchange(reads_, {});
  refusal ? fail_all(batch, *refusal) : replica.read(std::move(batch));
}

}  // namespace proa::server
