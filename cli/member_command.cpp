#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <utility>

#include "cli/cluster_options.hpp"
#include "server/admin/identity.hpp"

namespace proa::cli {
namespace {

namespace json = boost::json;
using server::CallKind;

std::string name_of(const ServerId& id) { return std::string{server::name_of(id)}; }

Exit list_members(const ClusterOptions& options) {
  return with_cluster(options, [&](AdminClient&, const ClusterView& view) {
    std::vector<std::vector<std::string>> rows{{"NAME", "SUFFRAGE", "ADDRESS", "ID"}};
    json::array members;
    for (const MemberView& member : view.members) {
      const Server& at = member.server;
      rows.push_back({name_of(at.id), to_string(at.suffrage), at.address.value, at.id.value});
      members.push_back(json::object{{"name", name_of(at.id)},
                                     {"id", at.id.value},
                                     {"suffrage", to_string(at.suffrage)},
                                     {"address", at.address.value}});
    }
    std::string text =
        options.json
            ? json::serialize(json::object{{"members", members},
                                           {"configuration_index", view.configuration_index.value}})
            : table(rows);
    if (!options.json) text.pop_back();
    line(text);
    return Exit::ok;
  });
}

/// Prints the change, the server and the index of the change in the log.
Exit print_change(const ClusterOptions& options, std::string_view change, const Server& server,
                  const Result<SharedBytes>& answer) {
  if (!answer) return report_change(answer.error(), "see proa member list");
  CallReader reader{*answer};
  const std::uint64_t index = reader.u64();
  if (options.json) {
    line(json::serialize(json::object{{"done", change},
                                      {"id", server.id.value},
                                      {"address", server.address.value},
                                      {"index", index}}));
  } else {
    line(std::string{change} + " " + server.id.value + " at index " + std::to_string(index));
  }
  return Exit::ok;
}

SharedBytes body_of(LogIndex based_on, const Server& server) {
  return CallWriter{}.u64(based_on.value).server(server).take();
}

SharedBytes body_of(LogIndex based_on, const ServerId& id) {
  return CallWriter{}.u64(based_on.value).text(id.value).take();
}

Exit refuse_without_quorum(AdminClient& client, ClusterView view, const Server& gone,
                           const std::string& change, bool knows_force) {
  mark_behind(view, client);
  std::size_t voters = 0;
  std::size_t reached = 0;
  std::string missing;
  std::string diverged;
  std::string behind;
  for (const MemberView& member : view.members) {
    if (member.server.suffrage != Suffrage::voter || member.server.id == gone.id) continue;
    ++voters;
    if (member.has_diverged) diverged = name_of(member.server.id);
    const bool is_there = member.has_own_data();
    if (member.is_behind) {
      behind = name_of(member.server.id);
      continue;
    }
    reached += is_there ? 1U : 0U;
    if (!is_there) missing += (missing.empty() ? "" : ", ") + name_of(member.server.id);
  }
  if (voters > 0 && reached >= voters / 2 + 1) return Exit::ok;
  if (voters == 0) return report(Exit::refused, change + " would leave no voter");
  if (!diverged.empty()) {
    return report(Exit::refused, change + " would leave no quorum: " + diverged + " has other data",
                  "compare with proa status at that server: the endpoint may have missed a "
                  "recovery. Otherwise replace " +
                      diverged +
                      " first, once the other voters have a quorum. If they are lost, see proa "
                      "recover --help");
  }
  if (!behind.empty()) {
    return report(Exit::refused, change + " would stop all writes: " + behind + " lags",
                  "wait until proa status shows it as healthy; if it stays behind, see its log");
  }
  return report(
      Exit::refused,
      change + " would leave " + std::to_string(voters) + " voters, of which " +
          std::to_string(voters - reached) + " cannot be reached (" + missing + "): no quorum",
      "start " + missing + " first" + (knows_force ? "; --force makes the change anyway" : "") +
          ". If the data of most voters is lost, see proa recover --help");
}

/// Refuses the change if the voters that remain without `gone` have no quorum.
Exit refuse_if_unsafe(AdminClient& client, const ClusterView& view, const Server& gone,
                      const std::string& change, bool knows_force = true) {
  const Exit counted = refuse_without_quorum(client, view, gone, change, knows_force);
  if (counted != Exit::ok || view.leader) return counted;
  // Only a leader shows which voters lag.
  const auto led = look_after_election(client);
  if (!led) return report(led.error());
  if (!led->leader) {
    return report(Exit::no_leader, "the cluster has no leader",
                  "see which servers are unreachable: proa status");
  }
  return refuse_without_quorum(client, *led, gone, change, knows_force);
}

/// Without a leader the newest configuration may be old, or may never be committed.
Exit print_done_before(const ClusterOptions& options, const ClusterView& view,
                       const std::string& done, const Server& server) {
  if (!view.leader) {
    return report(Exit::no_leader, "no leader confirms that " + server.id.value + " is " + done,
                  "repeat the command when the cluster has a leader");
  }
  return print_change(options, "already " + done, server,
                      CallWriter{}.u64(view.configuration_index.value).take());
}

constexpr int kChangesSeenMax = 10;

/// The member that was at this address before `added`: its data directory was replaced.
const Server* earlier_at(const ClusterView& view, const Server& added) {
  const auto found = std::ranges::find_if(view.members, [&](const MemberView& member) {
    return member.server.address == added.address && member.server.id != added.id &&
           name_of(member.server.id) == name_of(added.id);
  });
  return found == view.members.end() ? nullptr : &found->server;
}

Exit report_early_removal(const ServerId& id) {
  return report(Exit::failed, id.value + " was removed before it had caught up",
                "to add it all the same, repeat the command");
}

/// Waits until the leader has heard from a new nonvoter, which has the leader's configuration then
/// or has known the leader for a while. Before that the leader takes it for stopped, and would give
/// it a vote at once.
Exit wait_for_contact(AdminClient& client, const Server& added) {
  constexpr Duration kPause = std::chrono::milliseconds{20};
  constexpr Duration kKnownFor = std::chrono::seconds{3};
  constexpr std::chrono::seconds kLimit{30};
  Instant known_since = Instant::never();
  std::string waits_for;
  for (const Instant limit = client.now() + kLimit; client.now() < limit; client.wait(kPause)) {
    const auto view = look_at_cluster(client);
    if (!view || !view->leader) continue;
    const MemberView* const member = view->member(added.id);
    if (member == nullptr) return report_early_removal(added.id);
    if (!member->has_own_data()) continue;
    waits_for = member->status->waits_for;
    if (!member->status->raft.leader) continue;
    known_since = std::min(known_since, client.now());
    const bool has_log = view->configuration_index <= member->status->raft.durable_index;
    if (has_log || known_since + kKnownFor <= client.now()) return Exit::ok;
  }
  return report(Exit::unknown_outcome,
                added.id.value + " has no vote yet, since no leader has reached it within " +
                    to_string(kLimit) + (waits_for.empty() ? "" : ": it waits for " + waits_for),
                "see its log, and check that the leader can reach " + added.address.value +
                    ". Then repeat the command");
}

/// Adds `server`, gives a member its new address or a vote, or replaces the member whose data is
/// lost. Tries again if the configuration has changed meanwhile: a server that waits to be
/// added also asks for it by itself. With `vote_waits` it is a nonvoter until wait_for_contact.
Exit add_server(const ClusterOptions& options, AdminClient& client, const Server& server,
                bool vote_waits) {
  bool has_waited = false;  // as a nonvoter that catches up
  for (int attempt = 0;; ++attempt) {
    const auto view = look_at_cluster(client);
    if (!view) return report(view.error());
    const MemberView* const member = view->member(server.id);
    if (member != nullptr && member->server == server && !view->is_changing) {
      return print_done_before(options, *view, "added", server);
    }
    if (has_waited && member == nullptr) return report_early_removal(server.id);
    if (member != nullptr && std::exchange(vote_waits, false) &&
        member->server.address == server.address) {
      if (const Exit heard = wait_for_contact(client, server); heard != Exit::ok) return heard;
    }
    Server listed = server;
    if (vote_waits) listed.suffrage = Suffrage::nonvoter;
    const Server* const earlier = earlier_at(*view, server);
    if (earlier != nullptr && earlier->suffrage == Suffrage::voter) {
      const Exit safe = refuse_if_unsafe(client, *view, *earlier, "replacing " + earlier->id.value,
                                         /*knows_force=*/false);
      if (safe != Exit::ok) return safe;
    }
    const auto answer =
        earlier != nullptr
            ? client.call_leader(CallKind::remove, body_of(view->configuration_index, earlier->id))
            : client.call_leader(CallKind::add, body_of(view->configuration_index, listed));
    const bool has_changed = !answer && answer.error().code == Errc::configuration_changed;
    has_waited = has_waited || (has_changed && answer.error().outcome == Outcome::unknown);
    if (has_changed && attempt < kChangesSeenMax) continue;
    const bool is_last = earlier == nullptr && !vote_waits;
    if (!answer || is_last) return print_change(options, "added", server, answer);
    has_waited = has_waited || earlier == nullptr;
    if (earlier != nullptr && !options.json) print_change(options, "removed", *earlier, answer);
  }
}

Exit add_member_at(const ClusterOptions& options, const std::string& address, bool nonvoter) {
  return with_cluster(options, [&](AdminClient& client, const ClusterView& view) {
    const auto asked = client.status_at({address});
    if (!asked) return report(asked.error());
    if (are_different(view.cluster, asked->raft.cluster)) {
      return report(
          Exit::refused, asked->id.value + " belongs to another cluster than the endpoint",
          "one of the two may have founded its own cluster, or missed a recovery. Compare "
          "with: proa status --endpoint " +
              address + ". A server joins only with an empty data directory");
    }
    const auto member = view.find(asked->id.value);
    const bool is_voter = member && member->suffrage == Suffrage::voter;
    if (nonvoter && is_voter) {
      return report(Exit::refused, asked->id.value + " is a voter",
                    "to take its vote away, run: proa member demote " + asked->id.value);
    }
    // A nonvoter at its listed address gets a vote: a new server is a nonvoter at first.
    const bool is_moved_nonvoter =
        member && member->suffrage == Suffrage::nonvoter && member->address.value != address;
    const bool votes = !nonvoter && !is_moved_nonvoter;
    return add_server(options, client,
                      {.suffrage = votes ? Suffrage::voter : Suffrage::nonvoter,
                       .id = asked->id,
                       .address = {address}},
                      /*vote_waits=*/votes && !has_members(*asked));
  });
}

Exit remove_member(const ClusterOptions& options, const std::string& name, bool force) {
  return with_cluster(options, [&](AdminClient& client, const ClusterView& view) {
    const auto server = view.find(name);
    const bool is_whole_id = name.contains('#');  // an id is never used again
    if (!server && (!is_whole_id || view.members.empty())) return report_not_found(server.error());
    const Server gone = server ? *server : Server{.id = {name}};
    if (!server && !view.is_changing) return print_done_before(options, view, "removed", gone);
    if (!force && server && gone.suffrage == Suffrage::voter) {
      const Exit safe = refuse_if_unsafe(client, view, gone, "removing " + name_of(gone.id));
      if (safe != Exit::ok) return safe;
    }
    const auto answer =
        client.call_leader(CallKind::remove, body_of(view.configuration_index, gone.id));
    return print_change(options, "removed", gone, answer);
  });
}

Exit promote_member(const ClusterOptions& options, const std::string& name) {
  return with_cluster(options, [&](AdminClient& client, const ClusterView& view) {
    auto server = view.find(name);
    if (!server) return report_not_found(server.error());
    const MemberView& member = *view.member(server->id);
    if (server->suffrage != Suffrage::voter && member.has_own_data() &&
        !has_members(*member.status)) {
      if (const Exit heard = wait_for_contact(client, *server); heard != Exit::ok) return heard;
    }
    server->suffrage = Suffrage::voter;
    const auto answer =
        client.call_leader(CallKind::add, body_of(view.configuration_index, *server));
    return print_change(options, "promoted", *server, answer);
  });
}

Exit demote_member(const ClusterOptions& options, const std::string& name, bool force) {
  return with_cluster(options, [&](AdminClient& client, const ClusterView& view) {
    const auto server = view.find(name);
    if (!server) return report_not_found(server.error());
    if (!force) {
      const Exit safe = refuse_if_unsafe(client, view, *server, "demoting " + name_of(server->id));
      if (safe != Exit::ok) return safe;
    }
    const auto answer =
        client.call_leader(CallKind::demote, body_of(view.configuration_index, server->id));
    return print_change(options, "demoted", *server, answer);
  });
}

/// A subcommand for one server, which is its argument.
struct MemberSubcommand {
  CLI::App* command = nullptr;
  std::shared_ptr<ClusterOptions> options = {};
  std::shared_ptr<std::string> name = std::make_shared<std::string>();
  std::shared_ptr<bool> flag = std::make_shared<bool>(false);

  MemberSubcommand(CLI::App& app, const char* word, const char* summary)
      : command(app.add_subcommand(word, summary)), options(add_cluster_options(*command)) {}
  void takes(const char* what, const char* help) {
    command->add_option(what, *name, help)->required();
  }
};

}  // namespace

void add_member(CLI::App& app, Run& run) {
  CLI::App* const member =
      app.add_subcommand("member", "Show or change the members of the cluster.");
  member->require_subcommand(1);

  CLI::App* const list = member->add_subcommand("list", "List the members.");
  const auto options = add_cluster_options(*list);
  list->callback(
      [&run, options] { run = [=] { return unless_output_is_lost(list_members(*options)); }; });

  MemberSubcommand add{*member, "add",
                       "Add a running server and wait until the change is committed."};
  add.takes("ADDRESS", "its address for other servers; it must not belong to another cluster");
  add.command->add_flag("--nonvoter", *add.flag, "replicate the data to it, without a vote");
  add.command->callback(
      [&run, add] { run = [=] { return add_member_at(*add.options, *add.name, *add.flag); }; });

  MemberSubcommand remove{*member, "remove",
                          "Remove a server and wait until the change is committed."};
  remove.takes("NAME", "name or id of a member");
  remove.command->add_flag("--force", *remove.flag, "even if the remaining servers have no quorum");
  remove.command->callback([&run, remove] {
    run = [=] { return remove_member(*remove.options, *remove.name, *remove.flag); };
  });

  MemberSubcommand promote{*member, "promote", "Make a nonvoter a voter."};
  promote.takes("NAME", "name or id of a member");
  promote.command->callback(
      [&run, promote] { run = [=] { return promote_member(*promote.options, *promote.name); }; });

  MemberSubcommand demote{*member, "demote", "Make a voter a nonvoter, which still gets the data."};
  demote.takes("NAME", "name or id of a member");
  demote.command->add_flag("--force", *demote.flag, "even if the remaining servers have no quorum");
  demote.command->callback([&run, demote] {
    run = [=] { return demote_member(*demote.options, *demote.name, *demote.flag); };
  });
}

}  // namespace proa::cli
