#include <CLI/CLI.hpp>

#include "cli/client/admin_client.hpp"
#include "cli/cluster_options.hpp"
#include "cli/commands.hpp"
#include "cli/terminal/output.hpp"
#include "proa/base/host_port.hpp"
#include "proa/runtime/disk_storage.hpp"
#include "server/process/recovered_cluster.hpp"
#include "server/process/recovery.hpp"

namespace proa::cli {
namespace {

using Rows = std::vector<std::vector<std::string>>;

struct RecoverOptions {
  std::string data = {};
  std::string address = {};
  std::string peers = {};
  std::vector<std::string> assume_stopped = {};  ///< addresses
  TlsFlags tls = {};
  bool yes = false;
};

/// The former members, and those that an earlier recovery has added or moved.
Configuration known_to(const server::Recovery& recovery) {
  Configuration known = recovery.former_members();
  for (const Server& server : recovery.members().servers) {
    if (!std::ranges::contains(known.servers, server)) known.servers.push_back(server);
  }
  return known;
}

/// The members of the new cluster. Errors: invalid_config.
Result<Configuration> members_after(const server::Recovery& recovery,
                                    const RecoverOptions& options) {
  if (!options.peers.empty()) {
    PROA_TRY(Configuration listed, read_peers_json(options.peers));
    PROA_TRY(Configuration members, recovery.with_whole_ids(std::move(listed)));
    if (members.is_member(recovery.id())) return members;
    return refused(Errc::invalid_config,
                   options.peers + " does not list this server; add " + recovery.id().value +
                       ", or move its data directory aside and let it join the new cluster");
  }
  const Server* const self = recovery.members().find(recovery.id());
  ServerAddress address{options.address};
  if (address.value.empty() && self != nullptr) address = self->address;
  if (address.value.empty()) {
    return refused(Errc::invalid_config, "the address of this server is not known; give --address");
  }
  return Configuration{.servers = {{.id = recovery.id(), .address = address}}};
}

/// Members of the old cluster that are not in the new one.
std::vector<Server> left_out(const server::Recovery& recovery, const Configuration& members) {
  std::vector<Server> servers = recovery.former_members().servers;
  std::erase_if(servers, [&](const Server& server) { return members.is_member(server.id); });
  return servers;
}

/// The servers that must not run: the other members of the old and of the new cluster.
std::vector<Server> others(const server::Recovery& recovery, const Configuration& members) {
  std::vector<Server> servers = known_to(recovery).servers;
  for (const Server& server : members.servers) {
    if (!std::ranges::contains(servers, server)) servers.push_back(server);
  }
  std::erase_if(servers, [&](const Server& server) { return server.id == recovery.id(); });
  return servers;
}

std::string ids_of(const std::vector<Server>& servers) {
  std::string text;
  for (const Server& server : servers)
    text += (text.empty() ? "" : ", ") + server.id.value;
  return text;
}

/// Without the advice.
std::string reason_of(const Error& error) {
  return error.detail.substr(0, error.detail.find("; "));
}

/// Whether `status` is that of a later member of the old cluster. One that waits to be added has no
/// configuration.
bool lists_one_of(const server::ServerStatus& status, const Configuration& old) {
  return std::ranges::any_of(status.raft.latest_configuration.configuration.servers,
                             [&old](const Server& server) { return old.is_member(server.id); });
}

/// Refuses if one of `servers` may run, or a later member of `old` at its address. Together they
/// could still be the cluster that is to be replaced. `unreached` gets a row for each one that
/// accepts no connection.
Exit refuse_unless_stopped(const std::vector<Server>& servers, const Configuration& old,
                           const RecoverOptions& options, Rows& unreached) {
  const auto client = AdminClient::create({}, options.tls.options());
  if (!client) return report(client.error());
  const auto plain = AdminClient::create({});
  if (!plain) return report(plain.error());
  std::vector<ServerAddress> addresses;
  for (const Server& server : servers)
    addresses.push_back(server.address);
  const auto statuses = (*client)->statuses(addresses);
  // A server also gives no status if TLS fails, or while it starts, is frozen or has no files left.
  const std::vector<bool> listens = (*plain)->accept_connections(addresses);
  std::vector<Server> running;
  for (std::size_t which = 0; which < servers.size(); ++which) {
    const auto& status = statuses[which];
    if (status && (status->id == servers[which].id || lists_one_of(*status, old)))
      running.push_back({.id = status->id});
    else if (status && has_members(*status))
      warn(status->id.value + " runs at the address of " + servers[which].id.value +
           ". If it is a later member of the same cluster, do not use this recovery");
    if (status || status.error().code == Errc::protocol_error) continue;
    const std::string& address = addresses[which].value;
    if (!listens[which]) unreached.push_back({servers[which].id.value, reason_of(status.error())});
    if (!listens[which] || std::ranges::contains(options.assume_stopped, address)) continue;
    return report(
        Exit::usage,
        "a process at " + address +
            " does not say who it is, and may be a member that still runs: " +
            reason_of(status.error()),
        "stop it, or check --tls. If it is no member, such as a proxy, add --assume-stopped " +
            address);
  }
  if (running.empty()) return Exit::ok;
  return report(Exit::refused, "other members still run: " + ids_of(running),
                "see whether they have a quorum: proa status. If not, stop them first");
}

void warn_of_mistakes(const server::Recovery& recovery, const Configuration& members) {
  if (recovery.is_under_repair())
    warn(
        "this data is under repair after damage, and may lack acknowledged writes; prefer another "
        "server");
  for (const std::string& why : recovery.unlisted_snapshots())
    warn("a snapshot is not used: " + why);
  for (const Server& server : members.servers) {
    if (server.id != recovery.id() && !recovery.former_members().is_member(server.id))
      warn(server.id.value + " is no member that this server knows; check this id");
  }
}

void show_plan(const server::Recovery& recovery, const Configuration& members,
               const std::string& data) {
  const std::string id = recovery.id().value;
  line("server   " + id + "\ndata     " + data + "\nlog      ends at term " +
       to_string(recovery.last_log().term) + ", index " + to_string(recovery.last_log().index) +
       "\n");
  if (members.servers.size() == 1) {
    line("This makes " + id + " at " + members.servers.front().address.value +
         " the only member of a new cluster, with all data of this server.");
  } else {
    line("This makes " + id + " a member of a new cluster, with all data of this server:\n");
    Rows rows;
    for (const Server& server : members.servers)
      rows.push_back({server.id.value, to_string(server.suffrage), server.address.value});
    line(table(rows) +
         "\nRun the command with the same file on each of them before you start one. All their "
         "logs\n"
         "must end at the same term and index. Leave a server with an older log out of the file.");
  }
  const std::string left = ids_of(left_out(recovery, members));
  if (left.empty()) return;
  line(
      "Writes that only other servers have are lost: choose the server whose log ends at the\n"
      "highest term and, of those, at the highest index.\n"
      "The data of " +
      left +
      " no longer counts. Never start a server on it again:\n"
      "move those data directories aside first. The servers then join the new cluster,\n"
      "if their --cluster names one of its members.");
}

struct Warnings final : Logger {
  bool enabled(LogLevel level) const override { return level >= LogLevel::warn; }
  void log(LogLevel, std::string_view text) override { warn(text); }
};

Exit recover(const RecoverOptions& options) {
  const auto recovery = server::Recovery::open(options.data);
  if (!recovery) return report(recovery.error());
  const auto members = members_after(*recovery, options);
  if (!members) return report(members.error());
  for (const Server& server : members->servers) {
    if (const auto address = parse_host_port(server.address.value); !address)
      return report(address.error());
  }

  const Configuration old = known_to(*recovery);
  const std::vector<Server> stopped = others(*recovery, *members);
  Rows unreached;
  if (const Exit safe = refuse_unless_stopped(stopped, old, options, unreached); safe != Exit::ok)
    return safe;
  warn_of_mistakes(*recovery, *members);
  show_plan(*recovery, *members, options.data);
  if (!unreached.empty()) {
    line(
        "\nThese members cannot be reached. Make sure that they are stopped, and not only cut "
        "off:\n\n" +
        table(unreached));
  }
  if (!options.yes) {
    if (!asks_for_yes()) {
      return report(Exit::refused, "not confirmed; nothing was changed",
                    "scripts confirm with --yes");
    }
    // A member may have started while the question was open.
    if (const Exit safe = refuse_unless_stopped(stopped, old, options, unreached); safe != Exit::ok)
      return safe;
  }
  if (const auto done = recovery->run(*members, std::make_shared<Warnings>()); !done)
    return report(done.error());
  line("recovered; start it with proa serve as before, with any new addresses in --cluster");
  if (const Server& first = server::first_recovered(*members); first.id != recovery->id())
    line("it waits until " + first.id.value + " is recovered and runs");
  return Exit::ok;
}

}  // namespace

void add_recover(CLI::App& app, Run& run) {
  CLI::App* const command = app.add_subcommand(
      "recover", "Make a new cluster from a stopped server, if a majority is lost for good.");
  const auto options = std::make_shared<RecoverOptions>();
  command->add_option("DIR", options->data, "its data directory")->required();
  CLI::Option* const address =
      command
          ->add_option("--address", options->address,
                       "its address for other servers (the one that the cluster knew)")
          ->type_name("HOST:PORT");
  command
      ->add_option("--peers", options->peers,
                   "several members, which all keep their data: a peers.json as of hashicorp/raft")
      ->type_name("FILE")
      ->excludes(address);
  command
      ->add_option("--assume-stopped", options->assume_stopped,
                   "no member runs at this address, although it accepts connections")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  add_tls_flags(*command, options->tls);
  command->add_flag("--yes", options->yes, "do not ask");
  command->callback([&run, options] { run = [=] { return recover(*options); }; });
}

}  // namespace proa::cli
