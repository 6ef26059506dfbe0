#include <map>
#include <string>

#include "kv/pattern.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/local_commands.hpp"
#include "server/redis/session.hpp"

// CONFIG.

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
  return {{"appendfsync", "always"},
          {"appendonly", "yes"},
          {"bind", host},
          {"client-query-buffer-limit", std::to_string(options.request.request_bytes)},
          {"cluster-enabled", "no"},
          {"databases", "1"},
          {"latency-monitor-threshold", "0"},
          {"latency-tracking", "no"},
          {"maxclients", std::to_string(options.clients_max)},
          {"maxmemory", std::to_string(options.memory_max)},
          {"maxmemory-policy", "noeviction"},
          {"notify-keyspace-events", ""},
          {"port", std::to_string(port)},
          {"proto-max-bulk-len", std::to_string(options.request.argument_bytes)},
          {"replica-read-only", "no"},
          {"replica-serve-stale-data", "no"},
          {"requirepass", ""},
          {"save", ""},
          {"slave-read-only", "no"},
          {"slave-serve-stale-data", "no"},
          {"slowlog-log-slower-than", "-1"},
          {"slowlog-max-len", "0"},
          {"timeout", std::to_string(timeout)}};
}

}  // namespace

void run_config_get(Session& session, Arguments arguments) {
  Settings others = settings(*session.server);
  Settings found;
  std::size_t steps_left = kMatchStepsMax;
  for (const SharedBytes& argument : arguments.subspan(2)) {
    if (argument.size() > kConfigPatternBytesMax) continue;
    const std::string pattern = to_lower(text_of(argument));
    for (auto next = others.begin(); next != others.end();) {
      const auto setting = next++;
      if (kv::matches(pattern, setting->first, steps_left)) found.insert(others.extract(setting));
    }
    if (steps_left > 0) continue;
    return session.writer().error(
        "ERR CONFIG GET takes too long with these patterns; send fewer, or use CONFIG GET *");
  }
  resp::ReplyWriter out = session.writer();
  out.map(found.size());
  for (const auto& [name, value] : found) {
    out.bulk(name);
    out.bulk(value);
  }
}

void run_config_set(Session& session, Arguments arguments) {
  const std::string name = to_lower(shown(arguments[2]));
  if (!settings(*session.server).contains(name)) {
    return session.writer().error("ERR Unknown option or number of arguments for CONFIG SET - '" +
                                  name + "'");
  }
  session.writer().error(
      "ERR CONFIG SET is not supported: change the settings file and restart the server");
}

void run_config_rewrite(Session& session, Arguments) {
  session.writer().error(
      "ERR CONFIG REWRITE is not supported: this server does not change its "
      "settings file");
}

void run_config_resetstat(Session& session, Arguments) {
  session.server->counters = {.before = session.server->replica->status()};
  session.writer().simple("OK");
}

}  // namespace proa::server
