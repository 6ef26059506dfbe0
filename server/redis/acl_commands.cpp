#include <algorithm>
#include <array>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "kv/integer.hpp"
#include "kv/users/passwords.hpp"
#include "kv/users/rights.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/users.hpp"

// SETUSER and DELUSER are commands of the store; see kv/users/user_commands.cpp.

namespace proa::server {
namespace {

constexpr std::int64_t kPasswordBits = 256;
constexpr std::int64_t kPasswordBitsMax = 4096;
constexpr std::int64_t kShownDenials = 10;

/// For a subcommand with one optional argument. False: it has replied an error.
bool has_one_argument_at_most(Session& session, kv::Args args) {
  if (args.size() <= 3) return true;
  session.writer().error("ERR unknown subcommand or wrong number of arguments for '" +
                         std::string{args[1]} + "'. Try ACL HELP.");
  return false;
}

/// Runs the command with all changes of users that were acknowledged before it. In a transaction it
/// takes those that this server has applied.
template <void (*kRun)(Session&, kv::Args)>
void with_recent_users(Session& session, kv::Args args) {
  if (session.is_in_exec) return kRun(session, args);
  reply_when_caught_up(session, [words = std::vector<std::string>(args.begin(), args.end())](
                                    Session& asker, const Result<void>& caught_up, ReplyDone done) {
    if (!caught_up) return done(fail(caught_up.error()));
    kRun(asker, std::vector<std::string_view>(words.begin(), words.end()));
    done(one_reply(std::exchange(asker.reply.text, {})));
  });
}

void write_texts(kv::ReplyWriter& out, const auto& texts) {
  out.array(std::ranges::size(texts));
  for (const std::string_view text : texts)
    out.bulk(text);
}

void acl_cat(Session& session, kv::Args args) {
  if (!has_one_argument_at_most(session, args)) return;
  kv::ReplyWriter out = session.writer();
  if (args.size() == 2) return write_texts(out, kv::kCategoryNames);
  const kv::Categories category = kv::category_named(to_lower(shown(args[2])));
  if (category == 0) return out.error("ERR Unknown category '" + shown(args[2]) + "'");
  std::vector<std::string_view> names;
  for (const kv::Command* const row : all_commands().rows())
    if ((kv::categories_of(*row) & category) != 0) names.push_back(row->name);
  write_texts(out, names);
}

void acl_dryrun(Session& session, kv::Args args) {
  kv::ReplyWriter out = session.writer();
  const std::shared_ptr<const kv::User> user = session.server->users->find(args[2]);
  if (user == nullptr) return out.error("ERR User '" + shown(args[2]) + "' not found");
  const kv::Args request = args.subspan(3);
  const ChosenCommand chosen = choose_command(request);
  if (chosen.row == nullptr) return out.error("ERR Command '" + shown(args[3]) + "' not found");
  if (!chosen.error.empty()) return out.error(chosen.error);
  const std::optional<kv::Denial> denial = kv::denial_of(*user, *chosen.row, request);
  if (!denial) return out.ok();
  out.bulk(std::string_view{denial->text(args[2], /*names_object=*/true)});
}

void acl_genpass(Session& session, kv::Args args) {
  if (!has_one_argument_at_most(session, args)) return;
  kv::ReplyWriter out = session.writer();
  const auto bits = args.size() == 3 ? kv::parse_integer(args[2]) : kPasswordBits;
  if (!bits) return out.not_an_integer();
  if (*bits < 1 || *bits > kPasswordBitsMax) {
    return out.error(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive "
        "number up to 4096");
  }
  const Result<std::string> password = kv::random_password(static_cast<std::size_t>(*bits + 3) / 4);
  password ? out.bulk(std::string_view{*password}) : out.error("ERR " + password.error().detail);
}

void write_selector(kv::ReplyWriter& out, const kv::Selector& selector) {
  for (const auto& [name, rules] :
       {std::pair{"commands", selector.command_rules()}, std::pair{"keys", selector.key_rules()},
        std::pair{"channels", selector.channel_rules()}}) {
    out.bulk(name);
    out.bulk(std::string_view{rules});
  }
}

void acl_getuser(Session& session, kv::Args args) {
  kv::ReplyWriter out = session.writer();
  const std::shared_ptr<const kv::User> user = session.server->users->find(args[2]);
  if (user == nullptr) return out.nil();
  out.map(6);
  out.bulk("flags");
  const std::vector<std::string_view> flags = user->flags();
  out.set(flags.size());
  for (const std::string_view flag : flags)
    out.bulk(flag);
  out.bulk("passwords");
  write_texts(out, user->password_hashes);
  write_selector(out, user->selectors.front());
  out.bulk("selectors");
  out.array(user->selectors.size() - 1);
  for (const kv::Selector& selector : user->selectors | std::views::drop(1)) {
    out.map(3);
    write_selector(out, selector);
  }
}

void acl_list(Session& session, kv::Args) {
  Users& users = *session.server->users;
  std::vector<std::string> lines;
  for (const std::string& name : users.names())
    lines.push_back("user " + name + " " + users.find(name)->rules());
  kv::ReplyWriter out = session.writer();
  write_texts(out, lines);
}

void acl_load(Session& session, kv::Args) {
  session.writer().error(
      "ERR ACL LOAD is not supported: the cluster stores its users and has no ACL file; send each "
      "line of such a file as ACL SETUSER");
}

void acl_log(Session& session, kv::Args args) {
  if (!has_one_argument_at_most(session, args)) return;
  DenialLog& denials = session.server->users->denials();
  if (args.size() == 3 && equal_ignoring_case(args[2], "RESET")) {
    denials.clear();
    return session.writer().ok();
  }
  const auto count = args.size() == 3 ? kv::parse_integer(args[2]) : kShownDenials;
  if (!count) return session.writer().not_an_integer();
  denials.write(session.writer(), static_cast<std::size_t>(std::max<std::int64_t>(*count, 0)),
                kv::unix_time(session.server->runtime->wall_clock()));
}

void acl_users(Session& session, kv::Args) {
  kv::ReplyWriter out = session.writer();
  write_texts(out, session.server->users->names());
}

void acl_whoami(Session& session, kv::Args) {
  session.writer().bulk(std::string_view{session.user_name});
}

constexpr auto kAclCommands = std::to_array<ServerCommand>({
    {{.name = "acl",
      .arity = -2,
      .group = kv::Group::server,
      .since = "6.0.0",
      .summary = "Tells about users and changes them."}},
    {{.name = "acl|cat",
      .arity = -2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::server,
      .since = "6.0.0",
      .syntax = "category?",
      .summary = "Lists the categories, or the commands of one."},
     acl_cat,
     kSlow},
    {{.name = "acl|dryrun",
      .arity = -4,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "7.0.0",
      .syntax = "username command arg?*",
      .summary = "Tells whether a user may run a command."},
     with_recent_users<acl_dryrun>,
     kAlone},
    {{.name = "acl|genpass",
      .arity = -2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::server,
      .since = "6.0.0",
      .syntax = "bits:integer?",
      .summary = "Returns a random password."},
     acl_genpass},
    {{.name = "acl|getuser",
      .arity = 3,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "6.0.0",
      .syntax = "username",
      .summary = "Returns the rules of a user."},
     with_recent_users<acl_getuser>,
     kAlone},
    help_row("acl|help", kv::Group::server, "6.0.0"),
    {{.name = "acl|list",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "6.0.0",
      .summary = "Returns the rules of all users."},
     with_recent_users<acl_list>,
     kAlone | kSlow},
    {{.name = "acl|load",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "6.0.0",
      .summary = "Is refused: there is no ACL file."},
     acl_load},
    {{.name = "acl|log",
      .arity = -2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "6.0.0",
      .syntax = "operation?{count:integer reset=RESET}",
      .summary = "Returns the commands and logins that this server has refused."},
     acl_log,
     kAlone | kSlow},
    {{.name = "acl|save",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "6.0.0",
      .summary = "Has no effect: each change of a user is stored before its reply.",
      .tips = "request_policy:all_nodes response_policy:all_succeeded"},
     reply_ok},
    {{.name = "acl|users",
      .arity = 2,
      .flags = kForAdmins,
      .group = kv::Group::server,
      .since = "6.0.0",
      .summary = "Returns the names of all users."},
     with_recent_users<acl_users>,
     kAlone | kSlow},
    {{.name = "acl|whoami",
      .arity = 2,
      .flags = kAnyTime | kv::kNoScript,
      .group = kv::Group::server,
      .since = "6.0.0",
      .summary = "Returns the user of the connection."},
     acl_whoami},
});

}  // namespace

std::span<const ServerCommand> acl_commands() { return kAclCommands; }

}  // namespace proa::server
