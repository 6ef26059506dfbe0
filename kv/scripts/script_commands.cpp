#include <array>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/commands/script_host.hpp"
#include "kv/scripts/command_parts.hpp"
#include "kv/scripts/interpreter.hpp"
#include "kv/scripts/stored_scripts.hpp"

namespace proa::kv::scripts {
namespace {

std::optional<std::string_view> body_of(const Call& call, const std::optional<ScriptName>& name) {
  return name ? call.keys.definitions().find(Defined::script, name->text()) : std::nullopt;
}

void eval(Call& call) {
  const auto input = input_of(call);
  if (!input) return;
  Interpreter& interpreter = call.host->interpreter();
  const std::string_view body = call.args[1];
  const Result<ScriptName> name = interpreter.compile(call, body);
  if (write_error_of(call, name)) return;
  if (call.command.is_entry() && write_error_of(call, remember_script(call, *name, body))) return;
  write_error_of(call, interpreter.run_script(call, *name, body, *input));
}

void evalsha(Call& call) {
  constexpr std::string_view kUnknown = "NOSCRIPT No matching script. Please use EVAL.";
  const auto name = ScriptName::of(call.args[1]);
  if (!name) return call.reply.error(kUnknown);
  const auto input = input_of(call);
  if (!input) return;
  const auto body = body_of(call, name);
  if (!body) return call.reply.error(kUnknown);
  write_error_of(call, call.host->interpreter().run_script(call, *name, *body, *input));
}

void script_load(Call& call) {
  const Result<ScriptName> name = call.host->interpreter().compile(call, call.args[2]);
  if (write_error_of(call, name) || write_error_of(call, keep_script(call, *name, call.args[2])))
    return;
  call.reply.bulk(name->text());
}

void script_exists(Call& call) {
  call.reply.array(call.args.size() - 2);
  for (const std::string_view name : call.args.subspan(2))
    call.reply.integer(body_of(call, ScriptName::of(name)) ? 1 : 0);
}

void script_flush(Call& call) {
  if (!has_flush_mode(call))
    return call.reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  if (!write_error_of(call, flush_scripts(call))) call.reply.ok();
}

void script_debug(Call& call) {
  if (call.is(2, "no")) return call.reply.ok();
  call.reply.error("ERR Proa has no debugger for scripts; use redis.log, or debug on Redis");
}

constexpr std::string_view kEvalSyntax = "script numkeys:integer key:key?* arg?*";
constexpr std::string_view kEvalShaSyntax = "sha1 numkeys:integer key:key?* arg?*";
constexpr std::string_view kOnAllNodes = "request_policy:all_nodes response_policy:all_succeeded";

constexpr std::array kScriptCommands{
    invoking_row({.name = "eval",
                  .flags = kLogged,
                  .since = "2.6.0",
                  .syntax = kEvalSyntax,
                  .summary = "Runs a Lua script.",
                  .run = eval}),
    invoking_row({.name = "eval_ro",
                  .flags = kReadOnly,
                  .since = "7.0.0",
                  .syntax = kEvalSyntax,
                  .summary = "Runs a Lua script that only reads.",
                  .run = eval}),
    invoking_row({.name = "evalsha",
                  .flags = kLogged,
                  .since = "2.6.0",
                  .syntax = kEvalShaSyntax,
                  .summary = "Runs a stored script.",
                  .run = evalsha}),
    invoking_row({.name = "evalsha_ro",
                  .flags = kReadOnly,
                  .since = "7.0.0",
                  .syntax = kEvalShaSyntax,
                  .summary = "Runs a stored script that only reads.",
                  .run = evalsha}),
    Command{.name = "script",
            .arity = -2,
            .group = Group::scripting,
            .since = "2.6.0",
            .summary = "Commands for stored scripts."},
    Command{.name = "script|debug",
            .arity = 3,
            .flags = kNoScript,
            .group = Group::scripting,
            .since = "3.2.0",
            .syntax = "mode{yes=YES sync=SYNC no=NO}",
            .summary = "Accepts only NO: there is no debugger.",
            .run = script_debug},
    Command{.name = "script|exists",
            .arity = -3,
            .flags = kNoScript,
            .group = Group::scripting,
            .since = "2.6.0",
            .syntax = "sha1*",
            .summary = "Tells whether scripts are stored.",
            .tips = "request_policy:all_shards response_policy:agg_logical_and",
            .run = script_exists},
    Command{.name = "script|flush",
            .arity = -2,
            .flags = kScript | kLogged | kNoScript,
            .group = Group::scripting,
            .since = "2.6.0",
            .syntax = "flush-type?{async=ASYNC sync=SYNC}",
            .summary = "Deletes all scripts of the cluster.",
            .tips = kOnAllNodes,
            .run = script_flush},
    Command{.name = "script|load",
            .arity = 3,
            .flags = kScript | kLogged | kNoScript | kStale,
            .group = Group::scripting,
            .since = "2.6.0",
            .syntax = "script",
            .summary = "Stores a script in the cluster.",
            .tips = kOnAllNodes,
            .run = script_load}};

}  // namespace
}  // namespace proa::kv::scripts

std::span<const proa::kv::Command> proa::kv::script_commands() { return scripts::kScriptCommands; }
