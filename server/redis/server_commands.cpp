#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "kv/integer.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/discovery.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

void take_snapshot(const std::shared_ptr<ServerContext>& server, Fn<void(Result<void>)> done) {
  ++server->saves.running;
  server->replica->snapshot([server, done = std::move(done)](Result<void> stored) mutable {
    --server->saves.running;
    if (stored) server->saves.last_time = server->runtime->wall_clock().unix_seconds;
    done(std::move(stored));
  });
}

/// Describes the leader as the master, and a follower as its replica.
void role(Session& session, kv::Args) {
  const ReplicaStatus status = session.server->replica->status();
  const auto offset = static_cast<std::int64_t>(status.applied_index.value);
  kv::ReplyWriter out = session.writer();
  if (status.role == Role::leader) {
    out.array(3);
    out.bulk("master");
    out.integer(offset);
    return out.array(0);
  }
  const Topology topology = session.server->discovery->topology(status);
  const auto [host, port] = topology.leader ? topology.leader->address : HostPort{};
  out.array(5);
  out.bulk("slave");
  out.bulk(host);
  out.integer(port);
  out.bulk(status.leader ? "connected" : "connect");
  out.integer(offset);
}

void time_of_day(Session& session, kv::Args) {
  const WallTime now = session.server->runtime->wall_clock();
  kv::ReplyWriter out = session.writer();
  out.array(2);
  out.bulk(std::to_string(now.unix_seconds));
  out.bulk(std::to_string(now.nanoseconds / 1000));
}

// ---- Snapshots ----

void save(Session& session, kv::Args) {
  const auto start = [server = session.server](ReplyDone done) {
    take_snapshot(server, [done = std::move(done)](Result<void> stored) mutable {
      if (!stored) return done(fail(std::move(stored).error()));
      done(one_reply("+OK\r\n"));
    });
  };
  session.later = std::make_unique<LateReply>(LateReply{.start = start});
}

void bgsave(Session& session, kv::Args args) {
  if (args.size() > 2 || (args.size() == 2 && !equal_ignoring_case(args[1], "SCHEDULE"))) {
    return session.writer().syntax_error();
  }
  if (session.server->saves.running > 0) {
    return session.writer().error("ERR Background save already in progress");
  }
  take_snapshot(session.server, [server = session.server](const Result<void>& stored) {
    if (!stored) server->log(LogLevel::warn, "BGSAVE stored nothing: " + stored.error().detail);
  });
  session.writer().simple("Background saving started");
}

void lastsave(Session& session, kv::Args) {
  session.writer().integer(session.server->saves.last_time);
}

// A write is answered when a majority has it on disk. So all of this connection's earlier writes
// are on at least that many servers besides the leader.
std::uint64_t servers_with_writes(const Session& session) {
  return session.server->replica->status().voters / 2;
}

/// False: the error is written.
bool check_wait_timeout(kv::ReplyWriter& out, std::string_view word) {
  const auto timeout = kv::parse_integer(word);
  if (timeout >= 0) return true;
  out.error(timeout ? "ERR timeout is negative" : "ERR timeout is not an integer or out of range");
  return false;
}

void wait_for_replicas(Session& session, kv::Args args) {
  kv::ReplyWriter out = session.writer();
  if (!kv::parse_integer(args[1])) return out.not_an_integer();
  if (check_wait_timeout(out, args[2])) out.count(servers_with_writes(session));
}

void wait_for_disks(Session& session, kv::Args args) {
  kv::ReplyWriter out = session.writer();
  const auto local = kv::parse_integer(args[1]);
  if (!local) return out.not_an_integer();
  if (*local != 0 && *local != 1)
    return out.error("ERR value is out of range, value must between 0 and 1");
  if (kv::parse_integer(args[2]).value_or(-1) < 0)
    return out.error("ERR value is out of range, must be positive");
  if (!check_wait_timeout(out, args[3])) return;
  out.array(2);
  out.integer(1);
  out.count(servers_with_writes(session));
}

// ---- What this server does not record ----

void latency_doctor(Session& session, kv::Args) {
  session.writer().verbatim(
      "This server records no slow events. Its metrics have the time of each stage of a write.\n");
}

void latency_graph(Session& session, kv::Args args) {
  session.writer().error("ERR No samples available for event '" + shown(args[2]) + "'");
}

void latency_histogram(Session& session, kv::Args) { session.writer().map(0); }

// ---- Memory ----

void memory_doctor(Session& session, kv::Args) {
  ServerContext& server = *session.server;
  server.memory.refresh(*server.replica);
  const std::uint64_t used = server.memory.used();
  const std::uint64_t max = server.memory.max();
  session.writer().verbatim(
      "Keys, values and clients use " + std::to_string(used) + " bytes" +
      (max == 0 ? std::string{"; there is no limit.\n"} : " of " + std::to_string(max) + ".\n"));
}

void memory_stats(Session& session, kv::Args) {
  ServerContext& server = *session.server;
  server.memory.refresh(*server.replica);
  const std::uint64_t keys = server.replica->status().store.all.keys;
  const std::uint64_t data = server.replica->stored_bytes();
  const auto figures = std::to_array<std::pair<std::string_view, std::uint64_t>>(
      {{"total.allocated", server.memory.used()},
       {"clients.normal", server.memory.client_bytes()},
       {"keys.count", keys},
       {"keys.bytes-per-key", keys == 0 ? 0 : data / keys},
       {"dataset.bytes", data}});
  kv::ReplyWriter out = session.writer();
  out.map(figures.size());
  for (const auto& [name, value] : figures) {
    out.bulk(name);
    out.count(value);
  }
}

constexpr auto kServerCommands = std::to_array<ServerCommand>({
    {{.name = "bgsave",
      .arity = -1,
      .flags = kv::kAdmin | kv::kNoScript,
      .group = kv::Group::server,
      .since = "1.0.0",
      .syntax = "schedule=SCHEDULE?",
      .summary = "Begins a snapshot."},
     bgsave,
     kAlone},
    {{.name = "lastsave",
      .arity = 1,
      .flags = kAnyTime | kv::kFast | kv::kDangerous,
      .group = kv::Group::server,
      .since = "1.0.0",
      .summary = "Returns the time of the last snapshot.",
      .tips = "nondeterministic_output"},
     lastsave},
    {{.name = "latency",
      .arity = -2,
      .group = kv::Group::server,
      .since = "2.8.13",
      .summary = "Tells about slow events, which this server does not record."}},
    {{.name = "latency|doctor",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "2.8.13",
      .summary = "Says that nothing is recorded.",
      .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"},
     latency_doctor},
    {{.name = "latency|graph",
      .arity = 3,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "2.8.13",
      .syntax = "event",
      .summary = "Finds no events.",
      .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"},
     latency_graph},
    help_row("latency|help", kv::Group::server, "2.8.13"),
    {{.name = "latency|histogram",
      .arity = -2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "7.0.0",
      .syntax = "command?*",
      .summary = "Finds no commands.",
      .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"},
     latency_histogram},
    {{.name = "latency|history",
      .arity = 3,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "2.8.13",
      .syntax = "event",
      .summary = "Finds no events.",
      .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"},
     reply_empty},
    {{.name = "latency|latest",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "2.8.13",
      .summary = "Finds no events.",
      .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"},
     reply_empty},
    {{.name = "latency|reset",
      .arity = -2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "2.8.13",
      .syntax = "event?*",
      .summary = "Finds no events.",
      .tips = "request_policy:all_nodes response_policy:agg_sum"},
     reply_zero},
    {{.name = "memory",
      .arity = -2,
      .group = kv::Group::server,
      .since = "4.0.0",
      .summary = "Tells how much memory is used."}},
    {{.name = "memory|doctor",
      .arity = 2,
      .group = kv::Group::server,
      .since = "4.0.0",
      .summary = "Says how full the memory is.",
      .tips = "nondeterministic_output request_policy:all_shards response_policy:special"},
     memory_doctor},
    help_row("memory|help", kv::Group::server, "4.0.0"),
    {{.name = "memory|purge",
      .arity = 2,
      .group = kv::Group::server,
      .since = "4.0.0",
      .summary = "Has no effect.",
      .tips = "request_policy:all_shards response_policy:all_succeeded"},
     reply_ok},
    {{.name = "memory|stats",
      .arity = 2,
      .group = kv::Group::server,
      .since = "4.0.0",
      .summary = "Returns the memory of keys and clients.",
      .tips = "nondeterministic_output request_policy:all_shards response_policy:special"},
     memory_stats,
     kAlone},
    {{.name = "role",
      .arity = 1,
      .flags = kAnyTime | kv::kNoScript | kv::kFast | kv::kDangerous,
      .group = kv::Group::server,
      .since = "2.8.12",
      .summary = "Returns whether this server leads."},
     role},
    {{.name = "save",
      .arity = 1,
      .flags = kv::kAdmin | kv::kNoScript | kv::kNoMulti,
      .group = kv::Group::server,
      .since = "1.0.0",
      .summary = "Stores a snapshot."},
     save,
     kAlone},
    {{.name = "time",
      .arity = 1,
      .flags = kAnyTime | kv::kFast,
      .group = kv::Group::server,
      .since = "2.6.0",
      .summary = "Returns the clock of this server.",
      .tips = "nondeterministic_output"},
     time_of_day},
    {{.name = "wait",
      .arity = 3,
      .flags = kv::kBlocking,
      .group = kv::Group::generic,
      .since = "3.0.0",
      .syntax = "numreplicas:integer timeout:integer",
      .summary = "Returns how many other servers surely have the writes.",
      .tips = "request_policy:all_shards response_policy:agg_min"},
     wait_for_replicas,
     kAlone},
    {{.name = "waitaof",
      .arity = 4,
      .flags = kv::kBlocking,
      .group = kv::Group::generic,
      .since = "7.2.0",
      .syntax = "numlocal:integer numreplicas:integer timeout:integer",
      .summary = "Returns how many servers surely have the writes on disk.",
      .tips = "request_policy:all_shards response_policy:agg_min"},
     wait_for_disks,
     kAlone},
});

}  // namespace

std::span<const ServerCommand> server_commands() { return kServerCommands; }

}  // namespace proa::server
