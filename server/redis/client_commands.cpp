#include <algorithm>
#include <array>
#include <string>

#include "kv/integer.hpp"
#include "server/redis/client_description.hpp"
#include "server/redis/client_name.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/local_commands.hpp"

// CLIENT.

namespace proa::server {
namespace {

constexpr std::int64_t kPauseMax = 1'000'000'000'000;  // milliseconds

/// Words that Redis has for the type of a client. All clients here are `normal`.
bool is_client_type(ByteView word) {
  constexpr std::array kTypes{"normal", "master", "replica", "slave", "pubsub"};
  return std::ranges::any_of(kTypes, [&](const char* type) { return same_word(word, type); });
}

std::string unknown_type_text(ByteView word) {
  return "ERR Unknown client type '" + shown(word) + "'";
}

/// Which connections CLIENT KILL ends.
struct KillFilter {
  std::optional<std::uint64_t> id = {};
  std::optional<std::string_view> address = {};
  std::optional<std::string_view> local_address = {};
  bool is_normal = true;  ///< false: another type, which no client has
  bool skips_me = true;

  bool fits(const Session& client, const Session& me) const {
    return is_normal && (!id || client.id == *id) && (!address || client.remote == *address) &&
           (!local_address || client.server->address == *local_address) &&
           !(skips_me && client.id == me.id);
  }
};

/// Applies an option. Returns the error text, or an empty one.
std::string take_kill_option(ByteView name, ByteView value, KillFilter& into) {
  if (same_word(name, "ID")) {
    const auto id = kv::parse_integer(text_of(value));
    if (!id || *id < 1) return "ERR client-id should be greater than 0";
    into.id = static_cast<std::uint64_t>(*id);
  } else if (same_word(name, "TYPE")) {
    if (!is_client_type(value)) return unknown_type_text(value);
    into.is_normal = same_word(value, "normal");
  } else if (same_word(name, "ADDR")) {
    into.address = text_of(value);
  } else if (same_word(name, "LADDR")) {
    into.local_address = text_of(value);
  } else if (same_word(name, "USER")) {
    if (text_of(value) != "default") {
      return "ERR No such user '" + shown(value) + "'";
    }
  } else if (same_word(name, "SKIPME") && (same_word(value, "yes") || same_word(value, "no"))) {
    into.skips_me = same_word(value, "yes");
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
    if (client->awaits_pause_end()) client->end_pause();
  }
}

}  // namespace

void run_client_id(Session& session, Arguments) {
  session.writer().integer(static_cast<std::int64_t>(session.id));
}

void run_client_getname(Session& session, Arguments) {
  resp::ReplyWriter out = session.writer();
  session.name.empty() ? out.nil() : out.bulk(session.name);
}

void run_client_getredir(Session& session, Arguments) { session.writer().integer(-1); }

void run_client_info(Session& session, Arguments) {
  session.writer().verbatim(describe(connection_of(session)));
}

void run_client_list(Session& session, Arguments arguments) {
  const Arguments filter = arguments.subspan(2);
  std::vector<std::int64_t> ids;
  bool shows_normal = true;
  if (filter.size() == 2 && same_word(filter[0], "TYPE")) {
    if (!is_client_type(filter[1])) return session.writer().error(unknown_type_text(filter[1]));
    shows_normal = same_word(filter[1], "normal");
  } else if (filter.size() >= 2 && same_word(filter[0], "ID")) {
    for (const SharedBytes& word : filter.subspan(1)) {
      const auto id = kv::parse_integer(text_of(word));
      if (!id) return session.writer().error("ERR Invalid client ID");
      ids.push_back(*id);
    }
    std::ranges::sort(ids);
  } else if (!filter.empty()) {
    return session.writer().error(kSyntaxError);
  }
  std::string text;
  for (const auto& [id, client] : session.server->clients) {
    const bool is_wanted =
        ids.empty() ? shows_normal : std::ranges::binary_search(ids, static_cast<std::int64_t>(id));
    if (is_wanted) text += describe(*client);
  }
  session.writer().verbatim(text);
}

void run_client_kill(Session& session, Arguments arguments) {
  KillFilter filter;
  if (arguments.size() == 3) {  // the old form: the address alone
    filter.address = text_of(arguments[2]);
    filter.skips_me = false;
    const bool found = kill(session, filter) > 0;
    return found ? session.writer().simple("OK") : session.writer().error("ERR No such client");
  }
  const Arguments options = arguments.subspan(2);
  if (options.size() % 2 != 0) return session.writer().error(kSyntaxError);
  for (std::size_t at = 0; at < options.size(); at += 2) {
    const std::string error = take_kill_option(options[at], options[at + 1], filter);
    if (!error.empty()) return session.writer().error(error);
  }
  session.writer().integer(kill(session, filter));
}

void run_client_on_off(Session& session, Arguments arguments) {
  const bool is_valid = same_word(arguments[2], "on") || same_word(arguments[2], "off");
  is_valid ? session.writer().simple("OK") : session.writer().error(kSyntaxError);
}

void run_client_pause(Session& session, Arguments arguments) {
  const auto timeout = kv::parse_integer(text_of(arguments[2]));
  if (!timeout || *timeout > kPauseMax) {
    return session.writer().error("ERR timeout is not an integer or out of range");
  }
  if (*timeout < 0) return session.writer().error("ERR timeout is negative");
  const bool only_writes = arguments.size() > 3 && same_word(arguments[3], "WRITE");
  if (arguments.size() > 4 ||
      (arguments.size() == 4 && !only_writes && !same_word(arguments[3], "ALL"))) {
    return session.writer().error("ERR CLIENT PAUSE mode must be WRITE or ALL");
  }
  const std::shared_ptr<ServerContext>& server = session.server;
  const Instant now = server->runtime->now();
  const Instant until = now + std::chrono::milliseconds{*timeout};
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
  session.writer().simple("OK");
}

void run_client_unpause(Session& session, Arguments) {
  session.server->runtime->cancel_timer(session.server->pause.timer);
  session.server->pause = {};
  end_pause(*session.server);
  session.writer().simple("OK");
}

// The reply to ON is sent, those to OFF and SKIP are not.
void run_client_reply(Session& session, Arguments arguments) {
  if (same_word(arguments[2], "ON")) {
    session.replies = ReplyMode::on;
    return session.writer().simple("OK");
  }
  if (same_word(arguments[2], "OFF")) {
    session.replies = ReplyMode::off;
  } else if (same_word(arguments[2], "SKIP")) {
    if (session.replies != ReplyMode::off) session.replies = ReplyMode::skip_next;
  } else {
    session.writer().error(kSyntaxError);
  }
}

void run_client_setname(Session& session, Arguments arguments) {
  if (const auto why = client_name_error(arguments[2])) return session.writer().error(*why);
  session.name = text_of(arguments[2]);
  session.writer().simple("OK");
}

void run_client_setinfo(Session& session, Arguments arguments) {
  const std::string attribute = shown(arguments[2]);
  std::string* const into = same_word(arguments[2], "lib-name")  ? &session.library_name
                            : same_word(arguments[2], "lib-ver") ? &session.library_version
                                                                 : nullptr;
  if (into == nullptr) return session.writer().error("ERR Unrecognized option '" + attribute + "'");
  if (client_name_error(arguments[3])) {
    return session.writer().error("ERR " + attribute +
                                  " cannot contain spaces, newlines or special characters.");
  }
  *into = text_of(arguments[3]);
  session.writer().simple("OK");
}

void run_client_unblock(Session& session, Arguments arguments) {
  if (!kv::parse_integer(text_of(arguments[2]))) return session.writer().error(kNoInteger);
  const bool is_valid = arguments.size() == 3 ||
                        (arguments.size() == 4 &&
                         (same_word(arguments[3], "TIMEOUT") || same_word(arguments[3], "ERROR")));
  if (!is_valid) {
    return session.writer().error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  }
  session.writer().integer(0);
}

}  // namespace proa::server
