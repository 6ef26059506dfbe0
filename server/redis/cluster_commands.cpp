#include <algorithm>
#include <array>
#include <format>
#include <string>
#include <vector>

#include "kv/commands/key_slot.hpp"
#include "server/redis/discovery.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

// For clients in cluster mode: one shard, whose primary is the leader.

namespace proa::server {
namespace {

constexpr std::int64_t kLastKeySlot = kv::kKeySlots - 1;

template <void (*kWrite)(kv::ReplyWriter&, const Topology&)>
void show_shard(Session& session, kv::Args) {
  session.server->discovery->answer_with_leader(session, kWrite);
}

/// Also with the replicas that are down: clients replace their list of servers by this one.
void write_slots(kv::ReplyWriter& out, const Topology& topology) {
  const std::vector<Member> members = topology.all();
  out.array(1);
  out.array(2 + members.size());
  out.integer(0);
  out.integer(kLastKeySlot);
  for (const Member& member : members) {
    out.array(4);
    out.bulk(member.address.host);
    out.integer(member.address.port);
    out.bulk(node_id_of(member.id));
    out.map(0);
  }
}

void write_shards(kv::ReplyWriter& out, const Topology& topology) {
  const std::vector<Member> members = topology.all();
  out.array(1);
  out.map(2);
  out.bulk("slots");
  out.array(2);
  out.integer(0);
  out.integer(kLastKeySlot);
  out.bulk("nodes");
  out.array(members.size());
  for (const Member& member : members) {
    const bool leads = &member == &members.front();
    out.map(7);
    out.bulk("id");
    out.bulk(node_id_of(member.id));
    out.bulk("port");
    out.integer(member.address.port);
    out.bulk("ip");
    out.bulk(member.address.host);
    out.bulk("endpoint");
    out.bulk(member.address.host);
    out.bulk("role");
    out.bulk(leads ? "master" : "replica");
    out.bulk("replication-offset");
    out.count(member.applied_index.value);
    out.bulk("health");
    out.bulk(member.is_up ? "online" : "fail");
  }
}

/// A line of CLUSTER NODES. The port behind @ is that of Redis's cluster bus, which Proa lacks.
std::string node_line(const Topology& topology, const Member& member) {
  const bool leads = member.id == topology.leader->id;
  return std::format("{} {}:{}@0 {}{}{} {} 0 0 {} {}{}", node_id_of(member.id), member.address.host,
                     member.address.port, member.id == topology.self ? "myself," : "",
                     leads ? "master" : "slave", member.is_up ? "" : ",fail",
                     leads ? "-" : node_id_of(topology.leader->id), topology.term.value,
                     member.is_up ? "connected" : "disconnected",
                     leads ? std::format(" 0-{}", kLastKeySlot) : "");
}

void write_nodes(kv::ReplyWriter& out, const Topology& topology) {
  std::string text;
  for (const Member& member : topology.all())
    text += node_line(topology, member) + "\n";
  out.verbatim(text);
}

/// False: the error is written.
bool check_node(kv::ReplyWriter& out, const Topology& topology, std::string_view node) {
  const auto has_id = [node](const Member& member) { return node_id_of(member.id) == node; };
  if (std::ranges::any_of(topology.all(), has_id)) return true;
  out.error("ERR Unknown node " + std::string{node});
  return false;
}

void cluster_replicas(Session& session, kv::Args args) {
  auto write = [node = shown(args[2])](kv::ReplyWriter& out, const Topology& topology) {
    if (!check_node(out, topology, node)) return;
    if (node != node_id_of(topology.leader->id))
      return out.error("ERR The specified node is not a master");
    out.array(topology.replicas.size());
    for (const Member& replica : topology.replicas)
      out.bulk(node_line(topology, replica));
  };
  session.server->discovery->answer_with_leader(session, std::move(write));
}

void cluster_failure_reports(Session& session, kv::Args args) {
  kv::ReplyWriter out = session.writer();
  if (check_node(out, session.server->discovery->topology(), shown(args[2]))) out.integer(0);
}

void cluster_info(Session& session, kv::Args) {
  const Topology topology = session.server->discovery->topology();
  const std::int64_t served = topology.leader ? kv::kKeySlots : 0;
  session.writer().verbatim(
      std::format("cluster_state:{0}\r\ncluster_slots_assigned:{1}\r\ncluster_slots_ok:{2}\r\n"
                  "cluster_slots_pfail:0\r\ncluster_slots_fail:{3}\r\ncluster_known_nodes:{4}\r\n"
                  "cluster_size:1\r\ncluster_current_epoch:{5}\r\ncluster_my_epoch:{5}\r\n",
                  topology.leader ? "ok" : "fail", kv::kKeySlots, served, kv::kKeySlots - served,
                  topology.all().size(), topology.term.value));
}

void cluster_key_slot(Session& session, kv::Args args) {
  session.writer().integer(kv::slot_of_key(args[2]));
}

void cluster_shard_id(Session& session, kv::Args) { session.writer().bulk(node_id_of({"shard"})); }

constexpr std::string_view kClusterTips = "nondeterministic_output";

constexpr auto kClusterCommands = std::to_array<ServerCommand>({
    {{.name = "asking",
      .arity = 1,
      .flags = kv::kFast,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .summary = "Has no effect."},
     reply_ok},
    {{.name = "cluster",
      .arity = -2,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .summary = "Shows the servers as one shard, whose primary is the leader."}},
    {{.name = "cluster|count-failure-reports",
      .arity = 3,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .syntax = "node-id",
      .summary = "Finds no reports.",
      .tips = kClusterTips},
     cluster_failure_reports},
    help_row("cluster|help", kv::Group::cluster, "5.0.0"),
    {{.name = "cluster|info",
      .arity = 2,
      .flags = kAnyTime,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .summary = "Returns whether this server knows a leader, and the term.",
      .tips = kClusterTips},
     cluster_info},
    {{.name = "cluster|keyslot",
      .arity = 3,
      .flags = kAnyTime,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .syntax = "key",
      .summary = "Returns the hash slot of a key."},
     cluster_key_slot},
    {{.name = "cluster|links",
      .arity = 2,
      .flags = kAnyTime,
      .group = kv::Group::cluster,
      .since = "7.0.0",
      .summary = "Finds no links of a cluster bus.",
      .tips = kClusterTips},
     reply_empty},
    {{.name = "cluster|myid",
      .arity = 2,
      .flags = kAnyTime,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .summary = "Returns the node id of this server."},
     reply_node_id},
    {{.name = "cluster|myshardid",
      .arity = 2,
      .flags = kAnyTime,
      .group = kv::Group::cluster,
      .since = "7.2.0",
      .summary = "Returns the id of the one shard.",
      .tips = kClusterTips},
     cluster_shard_id},
    {{.name = "cluster|nodes",
      .arity = 2,
      .flags = kAnyTime,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .summary = "Returns a line for each server.",
      .tips = kClusterTips},
     show_shard<write_nodes>,
     kAlone},
    {{.name = "cluster|replicas",
      .arity = 3,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::cluster,
      .since = "5.0.0",
      .syntax = "node-id",
      .summary = "Returns a line for each follower of the leader.",
      .tips = kClusterTips},
     cluster_replicas,
     kAlone},
    {{.name = "cluster|shards",
      .arity = 2,
      .flags = kAnyTime,
      .group = kv::Group::cluster,
      .since = "7.0.0",
      .summary = "Returns one shard with all servers.",
      .tips = kClusterTips},
     show_shard<write_shards>,
     kAlone},
    {{.name = "cluster|slaves",
      .arity = 3,
      .flags = kAnyTime | kv::kAdmin,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .syntax = "node-id",
      .summary = "The same as CLUSTER REPLICAS.",
      .tips = kClusterTips},
     cluster_replicas,
     kAlone},
    {{.name = "cluster|slots",
      .arity = 2,
      .flags = kAnyTime,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .summary = "Returns one range of slots, with the leader and then the followers.",
      .tips = kClusterTips},
     show_shard<write_slots>,
     kAlone},
    {{.name = "readonly",
      .arity = 1,
      .flags = kAnyTime | kv::kFast,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .summary = "Has no effect: reads of a follower are always up to date."},
     reply_ok},
    {{.name = "readwrite",
      .arity = 1,
      .flags = kAnyTime | kv::kFast,
      .group = kv::Group::cluster,
      .since = "3.0.0",
      .summary = "Has no effect."},
     reply_ok},
});

}  // namespace

std::span<const ServerCommand> cluster_commands() { return kClusterCommands; }

}  // namespace proa::server
