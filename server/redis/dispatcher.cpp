#include "server/redis/dispatcher.hpp"

#include <memory>
#include <utility>
#include <vector>

#include "kv/limits.hpp"
#include "kv/users/logged_setuser.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/blocking_commands.hpp"
#include "server/redis/config_commands.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/users.hpp"
#include "server/replica/memory_budget.hpp"

namespace proa::server {

namespace {
/// A web page can make a browser send an HTTP request here, whose body would be read as commands.
/// Such a request begins with POST or soon has the line `Host:`.
bool is_http(std::string_view word) {
  return equal_ignoring_case(word, "POST") || equal_ignoring_case(word, "Host:");
}

/// Then the checks of later requests depend on it.
bool may_change_users_or_settings(kv::Flags flags) {
  return (flags & kv::kAdmin) != 0 && (flags & kv::kLogged) != 0;
}
}  // namespace

Dispatcher::Outcome Dispatcher::handle(const resp::Request& request, const ChosenCommand& chosen,
                                       bool ignores_pause) {
  if (!request.refusal.empty()) {
    refuse(request, request.skips_watch ? watch_ : nullptr, request.refusal);
  } else if (request.arguments.empty()) {
    return Outcome::handled;
  } else if (chosen.row == nullptr && is_http(request.arguments.front())) {
    session_.server->log(LogLevel::warn, "client " + session_.remote +
                                             " is closed: it sent an HTTP request, perhaps from a "
                                             "browser; this port speaks the Redis protocol only");
    session_.quits = true;
  } else if (const std::string error = refusal_of(chosen, request.arguments); !error.empty()) {
    refuse(request, chosen.row, error);
  } else {
    if (!fits_batch(request, chosen)) return Outcome::needs_next_batch;
    if (!ignores_pause && is_paused(chosen)) return Outcome::paused;
    session_.last_command = chosen.row->name;
    chosen.row == setuser_ ? accept_setuser(request, chosen) : accept(request, chosen);
  }
  session_.advance_reply_mode();
  return Outcome::handled;
}

bool Dispatcher::is_queued(const ChosenCommand& chosen) const {
  return session_.transaction && !chosen.has(kNotQueued) && chosen.row != watch_;
}

/// It is an EXEC whose transaction runs, unless a watched key has changed.
bool Dispatcher::executes(const ChosenCommand& chosen) const {
  return chosen.row == exec_ && session_.transaction && !session_.transaction->has_error &&
         !session_.watched.has_failed();
}

kv::Flags Dispatcher::flags_of(const ChosenCommand& chosen) const {
  return executes(chosen) ? session_.transaction->flags : chosen.row->flags;
}

std::size_t Dispatcher::queued_bytes_of(const ChosenCommand& chosen) const {
  return executes(chosen) ? session_.transaction->bytes + session_.watched.bytes() : 0;
}

/// Why the command must not run. Empty: it may.
std::string Dispatcher::refusal_of(const ChosenCommand& chosen, kv::Args args) const {
  if (!chosen.error.empty()) return chosen.error;
  const kv::Command& row = *chosen.row;
  if (session_.needs_login && !row.has(kv::kNoAuth)) return kNeedsLogin;
  if (row.has(kv::kNoMulti) && is_queued(chosen)) return kNotInTransaction;
  if (!session_.may_do_everything) {
    if (std::string why = refusal_by_rights(chosen, args); !why.empty()) return why;
  }
  if (lacks_memory(chosen)) return kOutOfMemory;
  if (session_.takes_only_subscriptions() && !chosen.has(kWhileSubscribed)) {
    return "ERR Can't execute '" + std::string{row.name} +
           "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "
           "context";
  }
  return &row == config_set_ ? refusal_of_config_set(*session_.server, args) : std::string{};
}

/// The rights may have changed since the commands of a transaction were queued.
std::string Dispatcher::refusal_by_rights(const ChosenCommand& chosen, kv::Args args) const {
  Users& users = *session_.server->users;
  std::string why = users.refusal_of(session_, *chosen.row, args);
  if (!executes(chosen)) return why;
  const HeldCommands& queued = session_.transaction->commands;
  for (auto step = queued.steps().begin(); why.empty() && step != queued.steps().end(); ++step)
    why = users.refusal_of(session_, *step->command, queued.args_of(*step));
  return why;
}

/// The leader decides on a command behind a write that may free memory. A transaction that only
/// deletes needs none.
bool Dispatcher::lacks_memory(const ChosenCommand& chosen) const {
  const ServerMemory& memory = session_.server->memory;
  if (!memory.is_exhausted()) return false;
  const bool adds_data = (flags_of(chosen) & kv::kDenyOom) != 0;
  if (!memory.is_filled_by_clients()) return adds_data && !batch_.may_free_memory();
  return adds_data || (is_queued(chosen) && !chosen.row->has(kv::kWrite));
}

bool Dispatcher::is_paused(const ChosenCommand& chosen) const {
  const ServerContext& server = *session_.server;
  if (server.pause.until == Instant{} || server.runtime->now() >= server.pause.until) return false;
  return !server.pause.only_writes || (flags_of(chosen) & (kv::kWrite | kv::kLogged)) != 0;
}

bool Dispatcher::fits_batch(const resp::Request& request, const ChosenCommand& chosen) const {
  if (!batch_.has_open_requests() || is_queued(chosen)) return true;
  const bool may_log_in = chosen.row == hello_ && request.arguments.size() > 4;
  const bool runs_alone = chosen.has(kAlone) || may_log_in || chosen.row->has(kv::kBlocking) ||
                          chosen.row == watch_ || (executes(chosen) && session_.watched.size() > 0);
  const std::size_t bytes = batch_.request_bytes() + request.bytes + queued_bytes_of(chosen);
  return !runs_alone && bytes <= ClientBatch::kBytesMax;
}

void Dispatcher::refuse(const resp::Request& request, const kv::Command* row,
                        std::string_view error) {
  if (row == exec_) {
    session_.end_transaction();
    session_.writer().error(error_text_of_exec(error));
  } else {
    if (session_.transaction) {
      session_.transaction->has_error = true;
    } else if (row == watch_ && reader_.has_unread_input()) {
      session_.watched.fail();  // the client sees the error too late
    }
    session_.writer().error(error);
  }
  session_.note({.row = row,
                 .args = request.arguments,
                 .database = session_.database,
                 .error = session_.reply.text,
                 .has_run = false});
  pass_reply();
}

void Dispatcher::reply_error(std::string_view error) { refuse({}, nullptr, error); }

void Dispatcher::pass_reply() {
  if (!session_.is_silent()) batch_.add_reply(session_.reply.text);
  clear_for_reuse(session_.reply.text);
}

void Dispatcher::accept(const resp::Request& request, const ChosenCommand& chosen) {
  is_queued(chosen) ? queue(request, *chosen.row) : run_and_show(request, chosen);
}

/// No password goes further than this.
void Dispatcher::accept_setuser(const resp::Request& request, const ChosenCommand& chosen) {
  struct Logged {
    std::vector<std::string> words = {};
    std::vector<std::string_view> args = {};
  };
  auto words = kv::logged_setuser(request.arguments, all_commands(),
                                  session_.server->options.access.password_hash());
  if (!words) return refuse(request, chosen.row, words.error().detail);
  const auto logged = std::make_shared<Logged>(*std::move(words));
  logged->args.assign(logged->words.begin(), logged->words.end());
  std::size_t bytes = request.bytes;
  for (const std::string_view argument : logged->args)
    bytes += argument.size();
  accept({.bytes = bytes, .arguments = logged->args, .owner = logged}, chosen);
}

void Dispatcher::run_and_show(const resp::Request& request, const ChosenCommand& chosen) {
  run(request, chosen);
  session_.server->monitors->show(session_, *chosen.row, request.arguments, session_.database);
}

void Dispatcher::run(const resp::Request& request, const ChosenCommand& chosen) {
  const kv::Command& row = *chosen.row;
  if (executes(chosen)) return execute(request);
  if (chosen.own != nullptr) return run_own(request, chosen);
  if (&row == watch_) return watch(request);
  add(request, row, BatchedRequest::Kind::command);
  if (may_change_users_or_settings(row.flags)) batch_.seal();
  if (!row.has(kv::kBlocking)) return;
  batch_.seal();
  batch_.set_late_reply(std::make_unique<LateReply>(
      run_blocking(session_, {.row = &row,
                              .context = session_.context(),
                              .args = {request.arguments.begin(), request.arguments.end()}})));
}

void Dispatcher::run_own(const resp::Request& request, const ChosenCommand& chosen) {
  run_command(*chosen.row, session_, request.arguments);
  if (session_.later == nullptr) return pass_reply();
  PROA_ASSERT(!batch_.has_open_requests());
  batch_.add(batched(request, BatchedRequest::Kind::command), *chosen.row, session_.context(),
             request.arguments, owner_of(request));
  batch_.seal();
  batch_.set_late_reply(std::move(session_.later));
}

void Dispatcher::queue(const resp::Request& request, const kv::Command& row) {
  Transaction& transaction = *session_.transaction;
  const bool is_full = transaction.bytes + session_.watched.bytes() + request.bytes >
                           session_.server->options.request.request_bytes ||
                       transaction.commands.size() >= kv::kCommandsPerBatchMax;
  if (is_full) return refuse(request, &row, "ERR the transaction is too large");
  transaction.flags |= row.flags;
  if (!transaction.has_error) {
    transaction.bytes += request.bytes;
    transaction.commands.add(row, transaction.context, request.arguments, owner_of(request));
  }
  kv::Context& next = transaction.context;
  if (&row == select_) next.database = database_named(request.arguments[1]).value_or(next.database);
  if (&row == hello_)
    next.protocol = protocol_chosen_by(session_, request.arguments).value_or(next.protocol);
  if (!session_.is_silent()) batch_.add_reply("+QUEUED\r\n");
}

void Dispatcher::execute(const resp::Request& request) {
  const HeldCommands& commands = session_.transaction->commands;
  for (const auto& observer : session_.server->observers) {
    for (const HeldCommands::Step& step : commands.steps()) {
      if (step.command->run != nullptr)
        observer->on_submit(session_, *step.command, commands.args_of(step), step.context);
    }
  }
  Monitors& monitors = *session_.server->monitors;
  for (const HeldCommands::Step& step : commands.steps())
    monitors.show(session_, *step.command, commands.args_of(step), step.context.database);
  BatchedRequest exec = batched(request, BatchedRequest::Kind::transaction);
  exec.bytes += session_.transaction->bytes + session_.watched.bytes();
  batch_.add(exec, commands, std::exchange(session_.watched, {}));
  if (may_change_users_or_settings(session_.transaction->flags)) batch_.seal();
  session_.transaction.reset();
}

void Dispatcher::watch(const resp::Request& request) {
  if (session_.transaction) {
    session_.writer().error("ERR WATCH inside MULTI is not allowed");
    session_.note({.row = watch_,
                   .args = request.arguments,
                   .database = session_.database,
                   .error = session_.reply.text});
    return pass_reply();
  }
  const WatchedKeys& watched = session_.watched;
  const bool is_full =
      watched.size() + request.arguments.size() > kv::kArgumentsMax ||
      watched.bytes() + request.bytes > session_.server->options.request.request_bytes;
  if (is_full) return refuse(request, watch_, "ERR too many watched keys");
  add(request, *watch_, BatchedRequest::Kind::watch);
  batch_.seal();
}

void Dispatcher::add(const resp::Request& request, const kv::Command& row,
                     BatchedRequest::Kind kind) {
  const kv::Context context = session_.context();
  for (const auto& observer : session_.server->observers)
    observer->on_submit(session_, row, request.arguments, context);
  batch_.add(batched(request, kind), row, context, request.arguments, owner_of(request));
}

const HeldCommands::Owner& Dispatcher::owner_of(const resp::Request& request) const {
  return request.owner != nullptr ? request.owner : reader_.owner();
}

BatchedRequest Dispatcher::batched(const resp::Request& request, BatchedRequest::Kind kind) const {
  return {.kind = kind,
          .protocol = session_.protocol,
          .is_silent = session_.is_silent(),
          .begins_pipeline = reader_.begins_pipeline(),
          .bytes = request.bytes,
          .arrived_at = reader_.arrived_at()};
}

}  // namespace proa::server
