#include <array>
#include <map>
#include <string>

#include "kv/limits.hpp"
#include "kv/pattern.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

using Settings = std::map<std::string, std::string>;

constexpr std::size_t kConfigPatternBytesMax = 64;
/// For all patterns of a CONFIG GET, which runs on the loop; see kv::matches().
constexpr std::size_t kMatchStepsMax = std::size_t{1} << 24;

/// The settings of Redis that clients ask for, with the values that describe this server.
Settings settings(const ServerContext& server) {
  const RedisServerOptions& options = server.options;
  const auto timeout = std::chrono::ceil<std::chrono::seconds>(options.idle_max).count();
  const auto [host, port] = parts_of(server.address);
  Settings all = server.replica->settings()->shown();
  all.insert({{"appendfsync", "always"},
              {"appendonly", "yes"},
              {"bind", host},
              {"client-query-buffer-limit", std::to_string(options.request.request_bytes)},
              {"cluster-enabled", "no"},
              {"databases", std::to_string(kv::kDatabases)},
              {"latency-monitor-threshold", "0"},
              {"latency-tracking", "no"},
              {"maxclients", std::to_string(options.clients_max)},
              {"maxmemory", std::to_string(options.memory_max)},
              {"port", std::to_string(port)},
              {"proto-max-bulk-len", std::to_string(options.request.argument_bytes)},
              {"replica-read-only", "no"},
              {"replica-serve-stale-data", "no"},
              {"requirepass", ""},
              {"save", ""},
              {"slave-read-only", "no"},
              {"slave-serve-stale-data", "no"},
              {"timeout", std::to_string(timeout)}});
  return all;
}

void config_get(Session& session, kv::Args args) {
  Settings others = settings(*session.server);
  Settings found;
  std::size_t steps_left = kMatchStepsMax;
  for (const std::string_view argument : args.subspan(2)) {
    if (argument.size() > kConfigPatternBytesMax) continue;
    const std::string pattern = to_lower(argument);
    for (auto next = others.begin(); next != others.end();) {
      const auto setting = next++;
      if (kv::matches(pattern, setting->first, steps_left)) found.insert(others.extract(setting));
    }
    if (steps_left > 0) continue;
    return session.writer().error(
        "ERR CONFIG GET takes too long with these patterns; send fewer, or use CONFIG GET *");
  }
  kv::ReplyWriter out = session.writer();
  out.map(found.size());
  for (const auto& [name, value] : found) {
    out.bulk(name);
    out.bulk(value);
  }
}

void config_rewrite(Session& session, kv::Args) {
  session.writer().error(
      "ERR CONFIG REWRITE is not supported: this server does not change its "
      "settings file");
}

void config_resetstat(Session& session, kv::Args) {
  session.server->counters = {.before = session.server->replica->status()};
  session.writer().ok();
}

constexpr auto kConfigCommands = std::to_array<ServerCommand>({
    {{.name = "config",
      .arity = -2,
      .group = kv::Group::server,
      .since = "2.0.0",
      .summary = "Tells settings of this server."}},
    {{.name = "config|get",
      .arity = -3,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "2.0.0",
      .syntax = "parameter*",
      .summary = "Returns the settings that match the patterns."},
     config_get,
     kAlone | kSlow},
    help_row("config|help", kv::Group::server, "5.0.0"),
    {{.name = "config|resetstat",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "2.0.0",
      .summary = "Sets the counters of INFO to 0."},
     config_resetstat,
     kAlone},
    {{.name = "config|rewrite",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "2.8.0",
      .summary = "Is refused."},
     config_rewrite},
});

}  // namespace

std::span<const ServerCommand> config_commands() { return kConfigCommands; }

}  // namespace proa::server
