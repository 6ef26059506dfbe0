#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "kv/batch.hpp"
#include "kv/replies.hpp"
#include "server/redis/server_context.hpp"
#include "server/redis/transaction.hpp"

namespace proa::kv {
struct User;
}

namespace proa::server {

/// Whether replies are sent; CLIENT REPLY.
enum class ReplyMode : std::uint8_t { on, off, skip_next, skip };

/// A command that is answered later. Its connection handles no other request meanwhile.
struct LateReply {
  /// Gives `done` one reply, which may be any bytes, now or later. It does not run if the command
  /// is refused, because the requests before it have failed.
  Fn<void(ReplyDone done)> start = {};
  /// Runs at most once, while the reply is open: the client has closed the connection or is
  /// disconnected, the server stops, or the deadline has ended the command. A connection that is
  /// still open waits for the reply, except after the deadline.
  Fn<void()> abandon = {};
  bool has_deadline = false;
};

/// For LateReply.
inline kv::Replies one_reply(std::string encoded) {
  kv::Replies replies{.bytes = {.text = std::move(encoded)}};
  replies.close();
  return replies;
}

/// How a client has got its user.
struct Login {
  std::string password_hash = {};  ///< empty: it has given no password
  /// By users that were not outdated. The client then stays logged in when passwords change.
  bool is_confirmed = false;
};

/// The state of a connection that the server's commands read and change. Threads: the loop.
struct Session {
  std::shared_ptr<ServerContext> server = {};
  ClientConnection* connection = nullptr;  ///< has this session
  std::uint64_t id = 0;
  std::string remote = {};
  Instant began_at = {};
  Instant active_at = {};    ///< when bytes were last received or sent
  bool needs_login = false;  ///< by AUTH or HELLO
  std::string user_name = "default";
  std::shared_ptr<const kv::User> user = {};
  bool may_do_everything = false;  ///< of `user`
  Login login = {};
  std::uint64_t users_version = 0;  ///< that the open requests are checked with; see Users
  bool awaits_users = false;        ///< it has changed them, and this server may lack that
  kv::Protocol protocol = kv::Protocol::resp2;
  std::uint8_t database = 0;
  std::uint64_t origin = 0;  ///< see kv::Batch::origin
  /// It is never idle, and in RESP2 only commands with kWhileSubscribed run.
  bool is_subscribed = false;
  std::string name = {};
  std::string library_name = {};
  std::string library_version = {};
  std::string_view last_command = {};
  std::optional<Transaction> transaction = {};
  WatchedKeys watched = {};
  bool syncs_only_file = false;  ///< by REPLCONF, as is the next one
  bool syncs_only_functions = false;
  ReplyMode replies = ReplyMode::on;
  bool quits = false;  ///< close the connection once all requests are answered

  kv::ReplyBytes reply = {};  ///< a command of the server writes its reply here
  /// Or it sets this. It needs kAlone for that, and must not be `is_in_exec`.
  std::unique_ptr<LateReply> later = {};
  bool is_in_exec = false;  ///< the running command is part of a transaction

  kv::ReplyWriter writer() { return {protocol, &reply}; }
  kv::Context context() const { return {.database = database, .protocol = protocol}; }
  bool is_silent() const { return replies == ReplyMode::off || replies == ReplyMode::skip; }
  bool takes_only_subscriptions() const { return is_subscribed && protocol == kv::Protocol::resp2; }
  /// After each request, also a refused one.
  void advance_reply_mode() {
    if (replies == ReplyMode::skip) replies = ReplyMode::on;
    if (replies == ReplyMode::skip_next) replies = ReplyMode::skip;
  }
  void end_transaction() {
    transaction.reset();
    watched = {};
  }
  /// Counts the command and shows it to the observers.
  void note(const AnsweredCommand& command) {
    if (command.has_run) ++server->counters.commands;
    if (!command.error.empty()) ++server->counters.error_replies;
    server->counters.by_command.add(command);
    if (server->slow_log.may_concern(command, active_at))
      server->slow_log.add_if_slow(*this, command);
    for (const auto& observer : server->observers)
      observer->on_answer(*this, command);
  }
};

}  // namespace proa::server
