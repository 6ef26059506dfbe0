#include <array>
#include <memory>
#include <string>
#include <utility>

#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

constexpr std::string_view kNotBusy = "NOTBUSY No scripts in execution right now.";

/// A script changes nothing before its end, so each one can be killed.
void kill_script(Session& session, kv::Args) {
  if (session.is_in_exec) return session.writer().error(kNotBusy);
  auto start = [server = session.server](ReplyDone reply) {
    server->replica->kill_script([done = std::move(reply)](Result<bool> killed) mutable {
      if (!killed) return done(fail(std::move(killed).error()));
      done(one_reply(*killed ? "+OK\r\n" : "-" + std::string{kNotBusy} + "\r\n"));
    });
  };
  session.later = std::make_unique<LateReply>(LateReply{.start = start, .has_deadline = true});
}

constexpr ServerCommand kill_row(std::string_view name, std::string_view since) {
  return {{.name = name,
           .arity = 2,
           .flags = kv::kNoScript | kv::kAllowBusy,
           .group = kv::Group::scripting,
           .since = since,
           .summary = "Ends the script or function that is running.",
           .tips = "request_policy:all_shards response_policy:one_succeeded"},
          kill_script,
          kAlone};
}

constexpr std::array kScriptKillCommands{
    help_row("function|help", kv::Group::scripting, "7.0.0"), kill_row("function|kill", "7.0.0"),
    help_row("script|help", kv::Group::scripting, "5.0.0"), kill_row("script|kill", "2.6.0")};

}  // namespace

std::span<const ServerCommand> script_kill_commands() { return kScriptKillCommands; }

}  // namespace proa::server
