#include <array>

#include "kv/integer.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

void slowlog_get(Session& session, kv::Args args) {
  if (args.size() > 3) {
    return session.writer().error("ERR unknown subcommand or wrong number of arguments for '" +
                                  shown(args[1]) + "'. Try SLOWLOG HELP.");
  }
  const auto count = args.size() == 3 ? kv::parse_integer(args[2]) : 10;
  if (!count || *count < -1) {
    return session.writer().error("ERR count should be greater than or equal to -1");
  }
  session.writer().array(0);
}

constexpr auto kSlowLogCommands = std::to_array<ServerCommand>({
    {{.name = "slowlog",
      .arity = -2,
      .group = kv::Group::server,
      .since = "2.2.12",
      .summary = "Tells about slow commands, which this server does not record."}},
    {{.name = "slowlog|get",
      .arity = -2,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::server,
      .since = "2.2.12",
      .syntax = "count:integer?",
      .summary = "Finds no commands.",
      .tips = "request_policy:all_nodes nondeterministic_output"},
     slowlog_get},
    help_row("slowlog|help", kv::Group::server, "6.2.0"),
    {{.name = "slowlog|len",
      .arity = 2,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::server,
      .since = "2.2.12",
      .summary = "Returns 0.",
      .tips = "request_policy:all_nodes response_policy:agg_sum nondeterministic_output"},
     reply_zero},
    {{.name = "slowlog|reset",
      .arity = 2,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::server,
      .since = "2.2.12",
      .summary = "Has no effect.",
      .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     reply_ok},
});

}  // namespace

std::span<const ServerCommand> slow_log_commands() { return kSlowLogCommands; }

}  // namespace proa::server
