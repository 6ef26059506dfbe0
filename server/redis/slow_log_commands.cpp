#include <array>
#include <ranges>

#include "kv/integer.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

void write_slow_command(kv::ReplyWriter& out, const SlowLog::Entry& entry) {
  out.array(6);
  out.count(entry.id);
  out.integer(entry.unix_seconds);
  out.count(entry.microseconds);
  out.array(entry.args.size());
  for (const std::string& argument : entry.args)
    out.bulk(argument);
  out.bulk(entry.remote);
  out.bulk(entry.client_name);
}

void slowlog_get(Session& session, kv::Args args) {
  if (args.size() > 3) {
    return session.writer().error("ERR unknown subcommand or wrong number of arguments for '" +
                                  shown(args[1]) + "'. Try SLOWLOG HELP.");
  }
  const auto count = args.size() == 3 ? kv::parse_integer(args[2]) : 10;
  if (!count || *count < -1) {
    return session.writer().error("ERR count should be greater than or equal to -1");
  }
  SlowLog& log = session.server->slow_log;
  log.refresh(*session.server->replica);
  const auto newest = log.entries() | std::views::take(*count < 0 ? INT64_MAX : *count);
  kv::ReplyWriter out = session.writer();
  out.array(newest.size());
  for (const SlowLog::Entry& entry : newest)
    write_slow_command(out, entry);
}

void slowlog_len(Session& session, kv::Args) {
  SlowLog& log = session.server->slow_log;
  log.refresh(*session.server->replica);
  session.writer().count(log.entries().size());
}

void slowlog_reset(Session& session, kv::Args) {
  session.server->slow_log.clear();
  session.writer().ok();
}

void start_monitor(Session& session, kv::Args) {
  if (session.is_in_exec)
    return session.writer().error("ERR MONITOR isn't allowed for DENY BLOCKING client");
  session.server->monitors->add(session);
  session.writer().ok();
}

constexpr auto kSlowLogCommands = std::to_array<ServerCommand>({
    {{.name = "monitor",
      .arity = 1,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "1.0.0",
      .summary = "Shows the commands of this server's clients as they arrive."},
     start_monitor,
     kAlone},
    {{.name = "slowlog",
      .arity = -2,
      .group = kv::Group::server,
      .since = "2.2.12",
      .summary = "Tells about slow commands of this server's clients."}},
    {{.name = "slowlog|get",
      .arity = -2,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::server,
      .since = "2.2.12",
      .syntax = "count:integer?",
      .summary = "Returns the latest slow commands.",
      .tips = "request_policy:all_nodes nondeterministic_output"},
     slowlog_get,
     kAlone | kSlow},
    help_row("slowlog|help", kv::Group::server, "6.2.0"),
    {{.name = "slowlog|len",
      .arity = 2,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::server,
      .since = "2.2.12",
      .summary = "Counts the recorded slow commands.",
      .tips = "request_policy:all_nodes response_policy:agg_sum nondeterministic_output"},
     slowlog_len,
     kAlone},
    {{.name = "slowlog|reset",
      .arity = 2,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::server,
      .since = "2.2.12",
      .summary = "Deletes the recorded slow commands.",
      .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     slowlog_reset,
     kAlone},
});

}  // namespace

std::span<const ServerCommand> slow_log_commands() { return kSlowLogCommands; }

}  // namespace proa::server
