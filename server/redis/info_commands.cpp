#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "proa/base/detail/ascii.hpp"
#include "server/redis/blocked_clients.hpp"
#include "server/redis/discovery.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"
#include "server/redis/subscriptions.hpp"
#include "server/redis/tracking.hpp"

// INFO: sections with lines `name:value`.

namespace proa::server {
namespace {

class InfoText {
 public:
  explicit InfoText(kv::Args wanted) : wanted_(wanted) {}

  /// Begins a section. False: the client did not ask for it.
  bool section(std::string_view name, bool is_default = true) {
    const bool is_chosen = has(name) || has("all") || has("everything") ||
                           (is_default && (wanted_.empty() || has("default")));
    if (!is_chosen) return false;
    if (!text_.empty()) text_ += "\r\n";
    text_ += "# " + std::string{name} + "\r\n";
    return true;
  }
  void line(std::string_view name, std::string_view value) {
    text_ += std::string{name} + ":" + std::string{value} + "\r\n";
  }
  void line(std::string_view name, std::uint64_t value) { line(name, std::to_string(value)); }
  const std::string& text() const { return text_; }

 private:
  bool has(std::string_view name) const {
    return std::ranges::any_of(
        wanted_, [name](std::string_view word) { return equal_ignoring_case(word, name); });
  }

  kv::Args wanted_;
  std::string text_ = {};
};

void server_section(InfoText& info, const ServerContext& server) {
  if (!info.section("Server")) return;
  const Duration up = server.runtime->now() - server.started_at;
  info.line("redis_version", kRedisVersion);
  info.line("redis_mode", "standalone");
  info.line("proa_version", server.options.version);
  info.line("tcp_port", parts_of(server.address).port);
  info.line("uptime_in_seconds", static_cast<std::uint64_t>(up / std::chrono::seconds{1}));
  info.line("uptime_in_days", static_cast<std::uint64_t>(up / std::chrono::days{1}));
}

void clients_section(InfoText& info, const ServerContext& server) {
  if (!info.section("Clients")) return;
  info.line("connected_clients", server.clients.size());
  info.line("maxclients", server.options.clients_max);
  info.line("blocked_clients", server.blocked->counts().clients);
  info.line("clients_in_timeout_table", server.blocked->counts().with_timeout);
  info.line("pubsub_clients", server.subscriptions->counts().clients);
  info.line("tracking_clients", server.tracking->counts().clients);
}

std::string with_two_decimals(std::uint64_t hundredths) {
  return std::to_string(hundredths / 100) + "." + std::to_string(100 + hundredths % 100).substr(1);
}

/// As Redis writes it: 512B, 1.50K, 2.00M.
std::string human(std::uint64_t bytes) {
  constexpr std::string_view kUnits = "BKMGTPE";
  constexpr unsigned kBitsOfUnit = 10;
  std::size_t unit = 0;
  while ((bytes >> (kBitsOfUnit * unit)) >= 1024)
    ++unit;
  if (unit == 0) return std::to_string(bytes) + "B";
  // Of the next smaller unit, so that the sum fits.
  const std::uint64_t small = bytes >> (kBitsOfUnit * (unit - 1));
  return with_two_decimals((small * 100 + 512) >> kBitsOfUnit) + kUnits[unit];
}

void memory_section(InfoText& info, const ServerContext& server) {
  if (!info.section("Memory")) return;
  const std::uint64_t used = server.memory.used();
  info.line("used_memory", used);
  info.line("used_memory_human", human(used));
  info.line("maxmemory", server.memory.max());
  info.line("maxmemory_human", human(server.memory.max()));
  info.line("maxmemory_policy", server.replica->settings()->shown()["maxmemory-policy"]);
  info.line("used_memory_dataset", server.replica->stored_bytes());
  info.line("mem_clients_normal", server.memory.client_bytes());
  info.line("mem_forwarded_writes", server.replica->forwarded_bytes());
}

void persistence_section(InfoText& info, const ServerContext& server) {
  if (!info.section("Persistence")) return;
  info.line("loading", 0);
  info.line("rdb_bgsave_in_progress", server.saves.running > 0 ? 1 : 0);
  info.line("rdb_last_save_time", static_cast<std::uint64_t>(server.saves.last_time));
  info.line("aof_enabled", 1);
}

void stats_section(InfoText& info, const ServerContext& server, const ReplicaStatus& status) {
  if (!info.section("Stats")) return;
  info.line("total_connections_received", server.counters.connections);
  info.line("total_commands_processed", server.counters.commands);
  info.line("total_net_input_bytes", server.counters.input_bytes);
  info.line("total_net_output_bytes", server.counters.output_bytes);
  info.line("rejected_connections", server.counters.rejected_connections);
  info.line("total_error_replies", server.counters.error_replies);
  const ReplicaStatus& before = server.counters.before;
  info.line("expired_keys", status.store.expired_keys - before.store.expired_keys);
  info.line("expired_subkeys", status.store.expired_fields - before.store.expired_fields);
  info.line("evicted_keys", status.store.evicted_keys - before.store.evicted_keys);
  info.line("keyspace_hits", status.store.hits - before.store.hits);
  info.line("keyspace_misses", status.store.misses - before.store.misses);
  const Subscriptions::Counts topics = server.subscriptions->counts();
  info.line("pubsub_channels", topics.channels);
  info.line("pubsub_patterns", topics.patterns);
  info.line("pubsubshard_channels", topics.shard_channels);
  const Tracking::Counts tracked = server.tracking->counts();
  info.line("tracking_total_keys", tracked.keys);
  info.line("tracking_total_items", tracked.items);
  info.line("tracking_total_prefixes", tracked.prefixes);
  info.line("client_output_buffer_limit_disconnections", server.counters.slow_subscribers);
  info.line("forwarded_writes", status.forwarded_writes - before.forwarded_writes);
  info.line("forwarded_reads", status.forwarded_reads - before.forwarded_reads);
}

/// Every server takes writes. Clients such as GLIDE send none to a server that is not `master`
/// here. ROLE and `raft_role` tell which one leads.
void replication_section(InfoText& info, const ServerContext& server, const ReplicaStatus& status) {
  if (!info.section("Replication")) return;
  info.line("role", "master");
  info.line("connected_slaves", status.followers);
  if (status.role != Role::leader) {
    const Topology topology = server.discovery->topology(status);
    const auto [host, port] = topology.leader ? topology.leader->address : HostPort{};
    info.line("master_host", host);
    info.line("master_port", port);
    info.line("master_link_status", status.leader ? "up" : "down");
    info.line("slave_read_only", 0);  // a follower forwards writes
  }
  info.line("master_repl_offset", status.applied_index.value);
}

void raft_section(InfoText& info, const ReplicaStatus& status) {
  if (!info.section("Raft")) return;
  info.line("raft_id", status.self.value);
  info.line("raft_role", to_string(status.role));
  info.line("raft_term", status.term.value);
  info.line("raft_leader_id", status.leader ? status.leader->id.value : "");
  info.line("raft_leader_address", status.leader ? status.leader->address.value : "");
  info.line("raft_commit_index", status.commit_index.value);
  info.line("raft_applied_index", status.applied_index.value);
  info.line("raft_servers", status.servers);
}

void commands_section(InfoText& info, const CommandCounts& counts) {
  if (!info.section("Commandstats", /*is_default=*/false)) return;
  for (const CommandCounts::OfCommand& one : counts.commands()) {
    const std::uint64_t hundredths = one.calls == 0 ? 0 : one.microseconds * 100 / one.calls;
    info.line("cmdstat_" + std::string{one.row->name},
              "calls=" + std::to_string(one.calls) + ",usec=" + std::to_string(one.microseconds) +
                  ",usec_per_call=" + with_two_decimals(hundredths) + ",rejected_calls=" +
                  std::to_string(one.rejected) + ",failed_calls=" + std::to_string(one.failed));
  }
}

void errors_section(InfoText& info, const CommandCounts& counts) {
  if (!info.section("Errorstats")) return;
  for (const auto& [word, count] : counts.errors())
    info.line("errorstat_" + word, "count=" + std::to_string(count));
}

void cluster_and_keyspace_sections(InfoText& info, const ReplicaStatus& status) {
  if (info.section("Cluster")) info.line("cluster_enabled", 0);
  if (!info.section("Keyspace")) return;
  for (std::size_t number = 0; number < kv::kDatabases; ++number) {
    const auto [keys, expiring] = status.store.databases.at(number);
    if (keys == 0) continue;
    info.line("db" + std::to_string(number), "keys=" + std::to_string(keys) + ",expires=" +
                                                 std::to_string(expiring) + ",avg_ttl=0");
  }
}

void server_info(Session& session, kv::Args args) {
  ServerContext& server = *session.server;
  server.memory.refresh(*server.replica);
  const ReplicaStatus status = server.replica->status();
  InfoText info{args.subspan(1)};
  server_section(info, server);
  clients_section(info, server);
  memory_section(info, server);
  persistence_section(info, server);
  stats_section(info, server, status);
  replication_section(info, server, status);
  raft_section(info, status);
  commands_section(info, server.counters.by_command);
  errors_section(info, server.counters.by_command);
  cluster_and_keyspace_sections(info, status);
  session.writer().verbatim(info.text());
}

constexpr auto kInfoCommands = std::to_array<ServerCommand>({
    {{.name = "info",
      .arity = -1,
      .flags = kAnyTime | kv::kDangerous,
      .group = kv::Group::server,
      .since = "1.0.0",
      .syntax = "section?*",
      .summary = "Returns facts about this server.",
      .tips = "nondeterministic_output request_policy:all_shards response_policy:special"},
     server_info,
     kAlone | kSlow},
});

}  // namespace

std::span<const ServerCommand> info_commands() { return kInfoCommands; }

}  // namespace proa::server
