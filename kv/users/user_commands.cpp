#include <algorithm>
#include <array>
#include <string>

#include "kv/commands/call.hpp"
#include "kv/commands/families.hpp"
#include "kv/users/user.hpp"

namespace proa::kv {
namespace {

std::uint64_t next_users_version(const Definitions& definitions) {
  return users_version_of(*definitions.of(Defined::user)) + 1;
}

void count_change_of_users(Definitions& definitions) {
  definitions.set(Defined::user, kUsersVersionName,
                  std::to_string(next_users_version(definitions)));
}

/// Without `default`, which always exists.
std::uint64_t added_users(const Definitions& definitions) {
  return definitions.of(Defined::user)->size() -
         (definitions.find(Defined::user, kUsersVersionName) ? 1U : 0U) -
         (definitions.find(Defined::user, kDefaultUser) ? 1U : 0U);
}

/// The arguments are those that logged_setuser has made.
void acl_setuser(Call& call) {
  const std::string_view name = call.args[2];
  const Args rules = call.args.subspan(3);
  std::size_t bytes = 0;
  for (const std::string_view rule : rules)
    bytes += rule.size();
  if (const std::string why = refusal_of_name_or_size(name, bytes); !why.empty())
    return call.reply.error(why);
  const Definitions& before = call.keys.definitions();
  User user{.created = next_users_version(before)};
  if (const auto text = before.find(Defined::user, name)) {
    user = User::from_stored(*text);
  } else if (name == kDefaultUser) {
    user = User::unchanged_default();
  } else if (added_users(before) >= kUsersMax) {
    return call.reply.error("ERR a cluster has at most " + std::to_string(kUsersMax) +
                            " users; delete some with ACL DELUSER");
  }
  for (const std::string_view rule : rules) {
    if (const std::string_view why = user.apply(rule); !why.empty())
      return call.reply.error(refusal_of_rule(rule, why));
  }
  const std::string stored = user.stored();
  if (const std::string why = refusal_of_name_or_size(name, stored.size()); !why.empty())
    return call.reply.error(why);
  if (before.find(Defined::user, name) != stored) {
    Definitions* const definitions = call.keys.definitions_to_change();
    if (definitions == nullptr) return;
    definitions->set(Defined::user, name, stored);
    count_change_of_users(*definitions);
  }
  call.reply.ok();
}

void acl_deluser(Call& call) {
  const Args names = call.args.subspan(2);
  if (std::ranges::contains(names, kDefaultUser))
    return call.reply.error("ERR The 'default' user cannot be removed");
  Definitions* const definitions = call.keys.definitions_to_change();
  if (definitions == nullptr) return;
  std::uint64_t deleted = 0;
  for (const std::string_view name : names)
    if (name != kUsersVersionName && definitions->erase(Defined::user, name)) ++deleted;
  if (deleted > 0) count_change_of_users(*definitions);
  call.reply.count(deleted);
}

constexpr Flags kUserChangeFlags = kLogged | kAdmin | kNoScript | kLoading | kStale;

constexpr std::array kUserCommands{
    Command{.name = "acl|deluser",
            .arity = -3,
            .flags = kUserChangeFlags,
            .group = Group::server,
            .since = "6.0.0",
            .syntax = "username*",
            .summary = "Deletes users, and disconnects their clients on all servers.",
            .tips = "request_policy:all_nodes response_policy:all_succeeded",
            .run = acl_deluser},
    Command{.name = "acl|setuser",
            .arity = -3,
            .flags = kUserChangeFlags,
            .group = Group::server,
            .since = "6.0.0",
            .syntax = "username rule?*",
            .summary = "Adds a user to the whole cluster, or changes its rules.",
            .tips = "request_policy:all_nodes response_policy:all_succeeded",
            .run = acl_setuser}};

}  // namespace

std::span<const Command> user_commands() { return kUserCommands; }

}  // namespace proa::kv
