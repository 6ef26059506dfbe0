#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "kv/integer.hpp"
#include "server/redis/client_name.hpp"
#include "server/redis/command_table.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/local_commands.hpp"
#include "server/redis/session.hpp"

// Local commands about the connection.

namespace proa::server {
namespace {

const char* role_word(const ReplicaStatus& status) {
  return status.role == Role::leader ? "master" : "replica";
}

void answer_hello(Session& session) {
  const ReplicaStatus status = session.server->replica->status();
  resp::ReplyWriter out = session.writer();
  out.map(7);
  out.bulk("server");
  out.bulk("redis");
  out.bulk("version");
  out.bulk("7.2.4");
  out.bulk("proto");
  out.integer(static_cast<std::int64_t>(session.protocol));
  out.bulk("id");
  out.integer(static_cast<std::int64_t>(session.id));
  out.bulk("mode");
  out.bulk("standalone");
  out.bulk("role");
  out.bulk(role_word(status));
  out.bulk("modules");
  out.array(0);
}

/// False: it replied an error. A client that has logged in before stays so.
bool log_in(Session& session, std::string_view user, ByteView password) {
  if (!session.server->options.access.accepts(user, text_of(password))) {
    session.writer().error("WRONGPASS invalid username-password pair or user is disabled.");
    return false;
  }
  session.needs_login = false;
  return true;
}

struct HelloOptions {
  Arguments login = {};  ///< user and password
  const SharedBytes* name = nullptr;
};

/// Nothing: it replied an error.
std::optional<HelloOptions> hello_options(Session& session, Arguments arguments) {
  HelloOptions options;
  for (std::size_t at = 2; at < arguments.size();) {
    const std::size_t left = arguments.size() - at;
    if (same_word(arguments[at], "AUTH") && left >= 3) {
      options.login = arguments.subspan(at + 1, 2);
      at += 3;
    } else if (same_word(arguments[at], "SETNAME") && left >= 2) {
      options.name = &arguments[at + 1];
      if (const auto why = client_name_error(*options.name)) {
        session.writer().error(*why);
        return std::nullopt;
      }
      at += 2;
    } else {
      session.writer().error("ERR Syntax error in HELLO option '" + shown(arguments[at]) + "'");
      return std::nullopt;
    }
  }
  return options;
}

}  // namespace

void run_auth(Session& session, Arguments arguments) {
  if (arguments.size() > 3) return session.writer().error(kSyntaxError);
  if (arguments.size() == 2 && !session.server->options.access.needs_password()) {
    return session.writer().error(
        "ERR AUTH <password> called without any password configured for the default user. Are you "
        "sure your configuration is correct?");
  }
  const std::string_view user = arguments.size() == 3 ? text_of(arguments[1]) : "default";
  if (log_in(session, user, arguments.back())) session.writer().simple("OK");
}

void run_echo(Session& session, Arguments arguments) {
  session.writer().bulk(text_of(arguments[1]));
}

void run_ping(Session& session, Arguments arguments) {
  if (arguments.size() > 2) return session.writer().error(wrong_arity_text("ping"));
  if (arguments.size() == 2) return session.writer().bulk(text_of(arguments[1]));
  session.writer().simple("PONG");
}

void run_quit(Session& session, Arguments) {
  session.quits = true;
  session.writer().simple("OK");
}

void run_reset(Session& session, Arguments) {
  session.protocol = resp::Protocol::resp2;
  session.needs_login = session.server->options.access.needs_password();
  session.name.clear();
  session.transaction.reset();
  session.forget_watched();
  session.replies = ReplyMode::on;
  session.writer().simple("RESET");
}

void run_select(Session& session, Arguments arguments) {
  const auto number = kv::parse_integer(text_of(arguments[1]));
  if (!number) return session.writer().error(kNoInteger);
  if (*number != 0) return session.writer().error("ERR DB index is out of range");
  session.writer().simple("OK");
}

void run_hello(Session& session, Arguments arguments) {
  resp::Protocol wanted = session.protocol;
  if (arguments.size() > 1) {
    const auto version = kv::parse_integer(text_of(arguments[1]));
    if (!version) {
      return session.writer().error("ERR Protocol version is not an integer or out of range");
    }
    if (*version != 2 && *version != 3) {
      return session.writer().error("NOPROTO unsupported protocol version");
    }
    wanted = static_cast<resp::Protocol>(*version);
  }
  const std::optional<HelloOptions> options = hello_options(session, arguments);
  if (!options) return;
  const Arguments login = options->login;
  if (!login.empty() && !log_in(session, text_of(login[0]), login[1])) return;
  if (session.needs_login) {
    return session.writer().error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
        "<proto> AUTH <user> <pass> option can be used to authenticate the client and select the "
        "RESP protocol version at the same time");
  }
  if (options->name != nullptr) session.name = text_of(*options->name);
  session.protocol = wanted;
  answer_hello(session);
}

void run_unwatch(Session& session, Arguments) {
  session.forget_watched();
  session.writer().simple("OK");
}

}  // namespace proa::server
