#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "proa/base/detail/ascii.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

// INFO: sections with lines `name:value`.

namespace proa::server {
namespace {

class InfoText {
 public:
  explicit InfoText(kv::Args wanted) : wanted_(wanted) {}

  /// Begins a section. False: the client did not ask for it.
  bool section(std::string_view name) {
    chosen_ = wanted_.empty() || std::ranges::any_of(wanted_, [&](const std::string_view word) {
                return equal_ignoring_case(word, name) || equal_ignoring_case(word, "all") ||
                       equal_ignoring_case(word, "default") ||
                       equal_ignoring_case(word, "everything");
              });
    if (!chosen_) return false;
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
  kv::Args wanted_;
  std::string text_ = {};
  bool chosen_ = false;
};

void server_section(InfoText& info, const ServerContext& server) {
  if (!info.section("Server")) return;
  const Duration up = server.runtime->now() - server.started_at;
  info.line("redis_version", kRedisVersion);
  info.line("redis_mode", "standalone");
  info.line("proa_version", server.options.version);
  info.line("tcp_port", parts_of(server.address).port);
  info.line("uptime_in_seconds", static_cast<std::uint64_t>(
                                     std::chrono::duration_cast<std::chrono::seconds>(up).count()));
}

void clients_section(InfoText& info, const ServerContext& server) {
  if (!info.section("Clients")) return;
  info.line("connected_clients", server.clients.size());
  info.line("maxclients", server.options.clients_max);
  info.line("blocked_clients", 0);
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
  const std::uint64_t hundredths = (small * 100 + 512) >> kBitsOfUnit;
  const std::string digits = std::to_string(hundredths);
  const std::size_t whole = digits.size() - 2;
  return digits.substr(0, whole) + "." + digits.substr(whole) + kUnits[unit];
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
  info.line("total_error_replies", server.counters.error_replies);
  const ReplicaStatus& before = server.counters.before;
  info.line("expired_keys", status.store.expired_keys - before.store.expired_keys);
  info.line("evicted_keys", status.store.evicted_keys - before.store.evicted_keys);
  info.line("forwarded_writes", status.forwarded_writes - before.forwarded_writes);
  info.line("forwarded_reads", status.forwarded_reads - before.forwarded_reads);
}

void replication_section(InfoText& info, const ReplicaStatus& status) {
  if (!info.section("Replication")) return;
  const bool leads = status.role == Role::leader;
  info.line("role", leads ? "master" : "slave");
  if (leads) {
    info.line("connected_slaves", status.followers);
  } else {
    const auto [host, port] = parts_of(status.leader_client_address);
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
  replication_section(info, status);
  raft_section(info, status);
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
     kSlow},
});

}  // namespace

std::span<const ServerCommand> info_commands() { return kInfoCommands; }

}  // namespace proa::server
