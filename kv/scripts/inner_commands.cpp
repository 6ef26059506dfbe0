#include "kv/scripts/inner_commands.hpp"

#include <algorithm>
#include <array>

#include "kv/commands/command_table.hpp"
#include "kv/commands/script_host.hpp"
#include "kv/limits.hpp"
#include "kv/redis_version.hpp"
#include "kv/scripts/errors.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::string_view kOutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

/// Commands of the server that scripts may use. The store does not have them.
constexpr std::array kServerRows{
    Command{.name = "echo", .arity = 2, .flags = kFast, .group = Group::connection},
    Command{.name = "info", .arity = -1, .flags = kDangerous, .group = Group::server},
    Command{.name = "ping", .arity = -1, .flags = kFast, .group = Group::connection},
    Command{.name = "select", .arity = 2, .flags = kFast, .group = Group::connection},
    Command{.name = "time", .arity = 1, .flags = kFast, .group = Group::server}};

/// Other commands of the server. This list only chooses the text of the error.
constexpr auto kServerNames = std::to_array<std::string_view>(
    {"acl",        "auth",    "client",    "cluster",      "command",     "config",
     "discard",    "exec",    "hello",     "latency",      "monitor",     "multi",
     "psubscribe", "quit",    "reset",     "role",         "save",        "sentinel",
     "shutdown",   "slowlog", "subscribe", "ssubscribe",   "unsubscribe", "unwatch",
     "wait",       "waitaof", "watch",     "punsubscribe", "sunsubscribe"});

bool is_of_server(std::string_view name) {
  return std::ranges::any_of(kServerNames,
                             [&](std::string_view one) { return equal_ignoring_case(one, name); });
}

const Command* row_for_script(Args args) {
  if (const Command* const command = store_commands().find(args)) {
    const bool is_whole = command->run != nullptr || !command->takes(args.size());
    return is_whole && !command->has(kInternal) ? command : nullptr;
  }
  const auto* const found = std::ranges::find_if(
      kServerRows, [&](const Command& row) { return equal_ignoring_case(row.name, args[0]); });
  return found == kServerRows.end() ? nullptr : found;
}

void write_time(ReplyWriter& reply, UnixTime now) {
  reply.array(2);
  reply.bulk(std::to_string(now.milliseconds / 1000));
  reply.bulk(std::to_string(now.milliseconds % 1000 * 1000));
}

/// Every section has these lines.
std::string info_for_script() {
  return "# Server\r\nredis_version:" + std::string{kRedisVersion} +
         "\r\nredis_mode:standalone\r\n\r\n# Replication\r\nrole:master\r\n";
}

}  // namespace

InnerCommands::InnerCommands(Call& call, ScriptFlags flags, ScriptRights& rights)
    : call_(call), flags_(flags), rights_(rights), context_{.database = call.keys.database()} {}

Result<void> InnerCommands::check_start() const {
  if (!flags_.are_declared || flags_.no_writes()) return {};
  if (call_.command.has(kReadOnly))
    return error_reply("ERR Can not execute a script with write flag using *_ro command.");
  if (!flags_.allows_oom() && call_.host->lacks_memory())
    return error_reply(std::string{kOutOfMemory});
  return {};
}

void InnerCommands::run(Args args, ReplyBytes& reply) {
  const Command* const command = row_for_script(args);
  if (const std::string refusal = refusal_of(command, args); !refusal.empty())
    return ReplyWriter{protocol(), &reply}.error(refusal);
  if (command->run == nullptr) return run_for_server(*command, args, reply);
  has_written_ = has_written_ || command->has(kWrite);
  call_.host->run(*command, context_, args, reply);
}

Result<bool> InnerCommands::is_permitted(Args args) {
  const Command* const command = row_for_script(args);
  if (command == nullptr && is_of_server(args[0])) return false;
  if (command == nullptr) return error_reply("ERR Invalid command passed to redis.acl_check_cmd()");
  if (!command->takes(args.size()))
    return error_reply("ERR Wrong number of args for redis.acl_check_cmd()");
  return rights_.refusal_of(call_.keys.definitions(), call_.host->user(), *command, args).empty();
}

/// Empty: the command may run.
std::string InnerCommands::refusal_of(const Command* command, Args args) {
  if (command == nullptr && !is_of_server(args[0]))
    return "ERR Unknown Redis command called from script";
  if (command != nullptr && !command->takes(args.size()))
    return "ERR Wrong number of args calling Redis command from script";
  if (command == nullptr || command->has(kNoScript | kScript))
    return "ERR This Redis command is not allowed from script";
  std::size_t bytes = 0;
  for (const std::string_view argument : args) {
    bytes += argument.size();
    if (argument.size() <= kValueBytesMax && bytes <= kBatchBytesMax) continue;
    return "ERR an argument may have " + std::to_string(kValueBytesMax >> 20) +
           " MiB, and a command " + std::to_string(kBatchBytesMax >> 20) + " MiB";
  }
  const std::string denied =
      rights_.refusal_of(call_.keys.definitions(), call_.host->user(), *command, args);
  if (!denied.empty()) return "ERR ACL failure in script: " + denied;
  if (command->is_entry() && (flags_.no_writes() || call_.command.has(kReadOnly)))
    return "ERR Write commands are not allowed from read-only scripts.";
  // A script that has written goes on, as in Redis. One with flags was checked at its start.
  if (command->has(kDenyOom) && !flags_.are_declared && !has_written_ && call_.host->lacks_memory())
    return std::string{kOutOfMemory};
  return {};
}

void InnerCommands::run_for_server(const Command& command, Args args, ReplyBytes& into) {
  ReplyWriter reply{protocol(), &into};
  if (command.name == "time") return write_time(reply, call_.keys.now());
  if (command.name == "info") return reply.verbatim(info_for_script());
  if (command.name == "select") {
    const Call inner{command, args, call_.keys, reply, call_.random};
    const auto database = inner.integer(1);
    if (!database) return;
    if (*database < 0 || *database >= std::int64_t{kDatabases})
      return reply.error("ERR DB index is out of range");
    context_.database = static_cast<std::uint8_t>(*database);
    return reply.ok();
  }
  if (args.size() > 2) return reply.wrong_arity(command.name);
  args.size() == 2 ? reply.bulk(args[1]) : reply.simple("PONG");  // ECHO or PING
}

}  // namespace proa::kv::scripts
