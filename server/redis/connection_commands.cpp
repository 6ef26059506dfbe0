#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "kv/integer.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/client_name.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/login.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"
#include "server/redis/users.hpp"

namespace proa::server {
namespace {

void answer_hello(Session& session) {
  kv::ReplyWriter out = session.writer();
  out.map(7);
  out.bulk("server");
  out.bulk("redis");
  out.bulk("version");
  out.bulk(kRedisVersion);
  out.bulk("proto");
  out.integer(static_cast<std::int64_t>(session.protocol));
  out.bulk("id");
  out.integer(static_cast<std::int64_t>(session.id));
  out.bulk("mode");
  out.bulk("standalone");
  out.bulk("role");
  out.bulk("master");  // every server takes writes
  out.bulk("modules");
  out.array(0);
}

struct HelloOptions {
  std::optional<kv::Protocol> protocol = {};
  kv::Args login = {};  ///< user and password
  std::optional<std::string_view> name = {};
};

/// Returns an error, or nothing.
std::string check_hello(const Session& session, kv::Args args, HelloOptions& into) {
  if (args.size() > 1) {
    const auto version = kv::parse_integer(args[1]);
    if (!version) return "ERR Protocol version is not an integer or out of range";
    if (*version != 2 && *version != 3) return "NOPROTO unsupported protocol version";
    into.protocol = static_cast<kv::Protocol>(*version);
  }
  for (std::size_t at = 2; at < args.size();) {
    const std::size_t left = args.size() - at;
    if (equal_ignoring_case(args[at], "AUTH") && left >= 3) {
      into.login = args.subspan(at + 1, 2);
      at += 3;
    } else if (equal_ignoring_case(args[at], "SETNAME") && left >= 2) {
      into.name = args[at + 1];
      if (const auto why = client_name_error(*into.name)) return std::string{*why};
      at += 2;
    } else {
      return "ERR Syntax error in HELLO option '" + shown(args[at]) + "'";
    }
  }
  if (!into.login.empty() || !session.needs_login) return {};
  return "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
         "<proto> AUTH <user> <pass> option can be used to authenticate the client and select the "
         "RESP protocol version at the same time";
}

void auth(Session& session, kv::Args args) {
  if (args.size() > 3) return session.writer().syntax_error();
  Credentials credentials{.password = args.back()};
  if (args.size() == 3) credentials.user = args[1];
  log_in(session, credentials, [](Session& client) { client.writer().ok(); });
}

void echo(Session& session, kv::Args args) { session.writer().bulk(args[1]); }

void ping(Session& session, kv::Args args) {
  if (args.size() > 2) return session.writer().wrong_arity("ping");
  if (session.takes_only_subscriptions()) {
    kv::ReplyWriter out = session.writer();
    out.array(2);
    out.bulk("pong");
    return out.bulk(args.size() == 2 ? args[1] : "");
  }
  if (args.size() == 2) return session.writer().bulk(args[1]);
  session.writer().simple("PONG");
}

void quit(Session& session, kv::Args) {
  session.quits = true;
  session.writer().ok();
}

void reset(Session& session, kv::Args) {
  session.protocol = kv::Protocol::resp2;
  session.server->users->begin_as_default(session);
  session.name.clear();
  session.database = 0;
  session.end_transaction();
  session.replies = ReplyMode::on;
  for (const auto& observer : session.server->observers)
    observer->on_reset(session);
  session.writer().simple("RESET");
}

void select_database(Session& session, kv::Args args) {
  if (!kv::parse_integer(args[1])) return session.writer().not_an_integer();
  const auto database = database_named(args[1]);
  if (!database) return session.writer().error("ERR DB index is out of range");
  session.database = *database;
  session.writer().ok();
}

void hello(Session& session, kv::Args args) {
  HelloOptions options;
  if (const std::string error = check_hello(session, args, options); !error.empty())
    return session.writer().error(error);
  auto greet = [name = std::optional<std::string>{options.name},
                protocol = options.protocol](Session& client) {
    if (name) client.name = *name;
    client.protocol = protocol.value_or(client.protocol);
    answer_hello(client);
  };
  if (options.login.empty()) return greet(session);
  log_in(session, {.user = options.login[0], .password = options.login[1]}, std::move(greet));
}

constexpr auto kConnectionCommands = std::to_array<ServerCommand>({
    {{.name = "auth",
      .arity = -2,
      .flags = kAnyTime | kv::kNoScript | kv::kFast | kv::kNoAuth | kv::kAllowBusy,
      .group = kv::Group::connection,
      .since = "1.0.0",
      .syntax = "username? password",
      .summary = "Authenticates the connection."},
     auth,
     kAlone},
    {{.name = "echo",
      .arity = 2,
      .flags = kAnyTime | kv::kFast,
      .group = kv::Group::connection,
      .since = "1.0.0",
      .syntax = "message",
      .summary = "Returns the given string."},
     echo},
    {{.name = "hello",
      .arity = -1,
      .flags = kAnyTime | kv::kNoScript | kv::kFast | kv::kNoAuth | kv::kAllowBusy,
      .group = kv::Group::connection,
      .since = "6.0.0",
      .syntax = "arguments?(protover:integer auth=AUTH?(username password) "
                "clientname:string=SETNAME?)",
      .summary = "Chooses the protocol of the connection."},
     hello},
    {{.name = "ping",
      .arity = -1,
      .flags = kv::kFast,
      .group = kv::Group::connection,
      .since = "1.0.0",
      .syntax = "message?",
      .summary = "Returns PONG, or the given string.",
      .tips = "request_policy:all_shards response_policy:all_succeeded"},
     ping,
     kWhileSubscribed},
    {{.name = "quit",
      .arity = -1,
      .flags = kAnyTime | kv::kNoScript | kv::kFast | kv::kNoAuth | kv::kAllowBusy,
      .group = kv::Group::connection,
      .since = "1.0.0",
      .summary = "Closes the connection."},
     quit,
     kNotQueued | kWhileSubscribed},
    {{.name = "reset",
      .arity = 1,
      .flags = kAnyTime | kv::kNoScript | kv::kFast | kv::kNoAuth | kv::kAllowBusy,
      .group = kv::Group::connection,
      .since = "6.2.0",
      .summary = "Makes the connection as new."},
     reset,
     kNotQueued | kWhileSubscribed | kAlone},
    {{.name = "select",
      .arity = 2,
      .flags = kAnyTime | kv::kFast,
      .group = kv::Group::connection,
      .since = "1.0.0",
      .syntax = "index:integer",
      .summary = "Chooses the database of the connection."},
     select_database},
});

}  // namespace

std::span<const ServerCommand> connection_commands() { return kConnectionCommands; }

std::optional<kv::Protocol> protocol_chosen_by(const Session& session, kv::Args hello) {
  HelloOptions options;
  if (!check_hello(session, hello, options).empty()) return std::nullopt;
  if (options.login.empty()) return options.protocol;
  const bool is_right =
      logs_in_at_once(session, {.user = options.login[0], .password = options.login[1]});
  return is_right ? options.protocol : std::nullopt;
}

}  // namespace proa::server
