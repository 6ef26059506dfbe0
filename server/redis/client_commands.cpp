#include <algorithm>
#include <array>
#include <chrono>
#include <string>

#include "kv/integer.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/client_description.hpp"
#include "server/redis/client_name.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/users.hpp"

namespace proa::server {
namespace {

constexpr std::int64_t kPauseMax =
    1'000'000'000'000;  // milliseconds; more would overflow an Instant

/// Words that Redis has for the type of a client. Only `normal` and `pubsub` exist here.
bool is_client_type(std::string_view word) {
  constexpr std::array kTypes{"normal", "master", "replica", "slave", "pubsub"};
  return std::ranges::any_of(kTypes,
                             [&](const char* type) { return equal_ignoring_case(word, type); });
}

bool has_type(const Session& client, std::string_view type) {
  return equal_ignoring_case(type, client.is_subscribed ? "pubsub" : "normal");
}

std::string unknown_type_text(std::string_view word) {
  return "ERR Unknown client type '" + shown(word) + "'";
}

/// Which connections CLIENT KILL ends.
struct KillFilter {
  std::optional<std::uint64_t> id = {};
  std::optional<std::string_view> address = {};
  std::optional<std::string_view> local_address = {};
  std::optional<std::string_view> type = {};
  std::optional<std::string_view> user = {};
  std::int64_t seconds_min = 0;  ///< of its age
  bool skips_me = true;

  bool fits(const Session& client, const Session& me) const {
    const Duration age = me.server->runtime->now() - client.began_at;
    return age / std::chrono::seconds{1} >= seconds_min && (!type || has_type(client, *type)) &&
           (!id || client.id == *id) && (!address || client.remote == *address) &&
           (!local_address || client.server->address == *local_address) &&
           (!user || client.user_name == *user) && !(skips_me && client.id == me.id);
  }
};

/// Applies an option. Returns the error text, or an empty one.
std::string take_kill_option(std::string_view name, std::string_view value, KillFilter& into) {
  if (equal_ignoring_case(name, "ID")) {
    const auto id = kv::parse_integer(value);
    if (!id || *id < 1) return "ERR client-id should be greater than 0";
    into.id = static_cast<std::uint64_t>(*id);
  } else if (equal_ignoring_case(name, "MAXAGE")) {
    const auto seconds = kv::parse_integer(value);
    if (!seconds) return "ERR maxage is not an integer or out of range";
    if (*seconds < 1) return "ERR maxage should be greater than 0";
    into.seconds_min = *seconds;
  } else if (equal_ignoring_case(name, "TYPE")) {
    if (!is_client_type(value)) return unknown_type_text(value);
    into.type = value;
  } else if (equal_ignoring_case(name, "ADDR")) {
    into.address = value;
  } else if (equal_ignoring_case(name, "LADDR")) {
    into.local_address = value;
  } else if (equal_ignoring_case(name, "USER")) {
    into.user = value;
  } else if (equal_ignoring_case(name, "SKIPME") &&
             (equal_ignoring_case(value, "yes") || equal_ignoring_case(value, "no"))) {
    into.skips_me = equal_ignoring_case(value, "yes");
  } else {
    return kSyntaxError;
  }
  return {};
}

/// Returns how many connections it ends. This one ends after the reply.
std::int64_t kill(Session& session, const KillFilter& filter) {
  std::int64_t killed = 0;
  for (const auto& [id, client] : session.server->clients) {
    if (!filter.fits(client->session(), session)) continue;
    ++killed;
    if (id == session.id) {
      session.quits = true;
    } else {
      client->dismiss();
    }
  }
  return killed;
}

void end_pause(const ServerContext& server) {
  for (const auto& [id, client] : server.clients) {
    if (client->awaits_pause_end()) client->flush_later();
  }
}

void client_id(Session& session, kv::Args) {
  session.writer().integer(static_cast<std::int64_t>(session.id));
}

void client_getname(Session& session, kv::Args) {
  kv::ReplyWriter out = session.writer();
  session.name.empty() ? out.nil() : out.bulk(session.name);
}

void client_info(Session& session, kv::Args) {
  session.writer().verbatim(describe(*session.connection));
}

void client_list(Session& session, kv::Args args) {
  const kv::Args filter = args.subspan(2);
  std::vector<std::int64_t> ids;
  std::optional<std::string_view> type;
  if (filter.size() == 2 && equal_ignoring_case(filter[0], "TYPE")) {
    if (!is_client_type(filter[1])) return session.writer().error(unknown_type_text(filter[1]));
    type = filter[1];
  } else if (filter.size() >= 2 && equal_ignoring_case(filter[0], "ID")) {
    for (const std::string_view word : filter.subspan(1)) {
      const auto id = kv::parse_integer(word);
      if (!id) return session.writer().error("ERR Invalid client ID");
      ids.push_back(*id);
    }
    std::ranges::sort(ids);
  } else if (!filter.empty()) {
    return session.writer().syntax_error();
  }
  std::string text;
  for (const auto& [id, client] : session.server->clients) {
    const bool is_wanted = ids.empty()
                               ? !type || has_type(client->session(), *type)
                               : std::ranges::binary_search(ids, static_cast<std::int64_t>(id));
    if (is_wanted) text += describe(*client);
  }
  session.writer().verbatim(text);
}

void client_kill(Session& session, kv::Args args) {
  KillFilter filter;
  if (args.size() == 3) {  // the old form: the address alone
    filter.address = args[2];
    filter.skips_me = false;
    const bool found = kill(session, filter) > 0;
    return found ? session.writer().ok() : session.writer().error("ERR No such client");
  }
  const kv::Args options = args.subspan(2);
  if (options.size() % 2 != 0) return session.writer().syntax_error();
  for (std::size_t at = 0; at < options.size(); at += 2) {
    const std::string error = take_kill_option(options[at], options[at + 1], filter);
    if (!error.empty()) return session.writer().error(error);
  }
  if (filter.user && session.server->users->find(*filter.user) == nullptr)
    return session.writer().error("ERR No such user '" + shown(*filter.user) + "'");
  session.writer().integer(kill(session, filter));
}

void client_on_off(Session& session, kv::Args args) {
  const bool is_valid = equal_ignoring_case(args[2], "on") || equal_ignoring_case(args[2], "off");
  is_valid ? session.writer().ok() : session.writer().syntax_error();
}

void client_pause(Session& session, kv::Args args) {
  const auto timeout = kv::parse_integer(args[2]);
  if (!timeout) {
    return session.writer().error("ERR timeout is not an integer or out of range");
  }
  if (*timeout < 0) return session.writer().error("ERR timeout is negative");
  const bool only_writes = args.size() > 3 && equal_ignoring_case(args[3], "WRITE");
  if (args.size() > 4 ||
      (args.size() == 4 && !only_writes && !equal_ignoring_case(args[3], "ALL"))) {
    return session.writer().error("ERR CLIENT PAUSE mode must be WRITE or ALL");
  }
  const std::shared_ptr<ServerContext>& server = session.server;
  const Instant now = server->runtime->now();
  const Instant until = now + std::chrono::milliseconds{std::min(*timeout, kPauseMax)};
  ClientPause& pause = server->pause;
  const bool is_paused = now < pause.until;  // a second pause only makes it longer and stricter
  // The last pause may be over although its timer, which is cancelled below, has not run yet.
  if (!is_paused) end_pause(*server);
  pause.only_writes = only_writes && (!is_paused || pause.only_writes);
  pause.until = is_paused ? std::max(pause.until, until) : until;
  server->runtime->cancel_timer(pause.timer);  // so that many calls leave one timer
  pause.timer = server->runtime->start_timer(pause.until, [weak = std::weak_ptr{server}] {
    if (const auto open = weak.lock()) end_pause(*open);
  });
  session.writer().ok();
}

void client_unpause(Session& session, kv::Args) {
  session.server->runtime->cancel_timer(session.server->pause.timer);
  session.server->pause = {};
  end_pause(*session.server);
  session.writer().ok();
}

// The reply to ON is sent, those to OFF and SKIP are not.
void client_reply(Session& session, kv::Args args) {
  if (equal_ignoring_case(args[2], "ON")) {
    session.replies = ReplyMode::on;
    return session.writer().ok();
  }
  if (equal_ignoring_case(args[2], "OFF")) {
    session.replies = ReplyMode::off;
  } else if (equal_ignoring_case(args[2], "SKIP")) {
    if (session.replies != ReplyMode::off) session.replies = ReplyMode::skip_next;
  } else {
    session.writer().syntax_error();
  }
}

void client_setname(Session& session, kv::Args args) {
  if (const auto why = client_name_error(args[2])) return session.writer().error(*why);
  session.name = args[2];
  session.writer().ok();
}

void client_setinfo(Session& session, kv::Args args) {
  const std::string attribute = shown(args[2]);
  std::string* const into = equal_ignoring_case(args[2], "lib-name")  ? &session.library_name
                            : equal_ignoring_case(args[2], "lib-ver") ? &session.library_version
                                                                      : nullptr;
  if (into == nullptr) return session.writer().error("ERR Unrecognized option '" + attribute + "'");
  if (client_name_error(args[3])) {
    return session.writer().error("ERR " + attribute +
                                  " cannot contain spaces, newlines or special characters.");
  }
  *into = args[3];
  session.writer().ok();
}

constexpr auto kClientCommands = std::to_array<ServerCommand>({
    {{.name = "client",
      .arity = -2,
      .group = kv::Group::connection,
      .since = "2.4.0",
      .summary = "Tells about connections and changes them."}},
    {{.name = "client|getname",
      .arity = 2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "2.6.9",
      .summary = "Returns the name of the connection."},
     client_getname},
    help_row("client|help", kv::Group::connection, "5.0.0"),
    {{.name = "client|id",
      .arity = 2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "5.0.0",
      .summary = "Returns the number of the connection."},
     client_id},
    {{.name = "client|info",
      .arity = 2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "6.2.0",
      .summary = "Describes the connection.",
      .tips = "nondeterministic_output"},
     client_info},
    {{.name = "client|kill",
      .arity = -3,
      .flags = kForAdmins,
      .group = kv::Group::connection,
      .since = "2.4.0",
      .syntax = "filter{old-format new-format*{client-id:integer=ID? "
                "client-type=TYPE?{normal=NORMAL master=MASTER slave=SLAVE replica=REPLICA "
                "pubsub=PUBSUB} username:string=USER? addr:string=ADDR? laddr:string=LADDR? "
                "skipme=SKIPME?{yes=YES no=NO} maxage:integer=MAXAGE?}}",
      .summary = "Ends the connection of an address, or those that fit all filters."},
     client_kill,
     kSlow},
    {{.name = "client|list",
      .arity = -2,
      .flags = kForAdmins,
      .group = kv::Group::connection,
      .since = "2.4.0",
      .syntax = "client-type=TYPE?{normal=NORMAL master=MASTER replica=REPLICA "
                "pubsub=PUBSUB} id=ID?(client-id:integer*)",
      .summary = "Describes all connections, or those of TYPE or ID.",
      .tips = "nondeterministic_output"},
     client_list,
     kSlow},
    {{.name = "client|no-evict",
      .arity = 3,
      .flags = kForAdmins,
      .group = kv::Group::connection,
      .since = "7.0.0",
      .syntax = "enabled{on=ON off=OFF}",
      .summary = "Has no effect."},
     client_on_off},
    {{.name = "client|no-touch",
      .arity = 3,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "7.2.0",
      .syntax = "enabled{on=ON off=OFF}",
      .summary = "Has no effect."},
     client_on_off},
    {{.name = "client|pause",
      .arity = -3,
      .flags = kForAdmins,
      .group = kv::Group::connection,
      .since = "3.0.0",
      .syntax = "timeout:integer mode?{write=WRITE all=ALL}",
      .summary = "Delays all commands, or only WRITE commands."},
     client_pause,
     kSlow},
    {{.name = "client|reply",
      .arity = 3,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "3.2.0",
      .syntax = "action{on=ON off=OFF skip=SKIP}",
      .summary = "Chooses whether replies are sent: ON, OFF, SKIP."},
     client_reply},
    {{.name = "client|setinfo",
      .arity = 4,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "7.2.0",
      .syntax = "attr{libname:string=LIB-NAME libver:string=LIB-VER}",
      .summary = "Stores the name or version of the library.",
      .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     client_setinfo},
    {{.name = "client|setname",
      .arity = 3,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::connection,
      .since = "2.6.9",
      .syntax = "connection-name",
      .summary = "Names the connection.",
      .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     client_setname},
    {{.name = "client|unpause",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::connection,
      .since = "6.2.0",
      .summary = "Ends CLIENT PAUSE."},
     client_unpause,
     kSlow},
});

}  // namespace

std::span<const ServerCommand> client_commands() { return kClientCommands; }

}  // namespace proa::server
