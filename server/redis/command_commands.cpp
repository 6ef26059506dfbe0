#include <algorithm>
#include <array>
#include <iterator>
#include <string>
#include <vector>

#include "kv/pattern.hpp"
#include "kv/users/categories.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/command_description.hpp"
#include "server/redis/server_command.hpp"
#include "server/redis/session.hpp"

namespace proa::server {
namespace {

/// In one request for COMMAND INFO or DOCS: the reply to each may have some kilobytes.
constexpr std::size_t kNamesMax = 1024;
constexpr std::size_t kPatternBytesMax = 64;  ///< of COMMAND LIST; no name is that long

std::vector<const kv::Command*> rows_without_subcommands() {
  std::vector<const kv::Command*> rows;
  std::ranges::copy_if(all_commands().rows(), std::back_inserter(rows),
                       [](const kv::Command* row) { return !row->name.contains('|'); });
  return rows;
}

/// All if there are no names; nullptr for an unknown one. Nothing: it has replied an error.
std::optional<std::vector<const kv::Command*>> rows_named(Session& session, kv::Args names) {
  if (names.empty()) return rows_without_subcommands();
  if (names.size() > kNamesMax) {
    session.writer().error("ERR too many commands in one request; at most " +
                           std::to_string(kNamesMax));
    return std::nullopt;
  }
  std::vector<const kv::Command*> rows;
  for (const std::string_view name : names)
    rows.push_back(all_commands().find(name));
  return rows;
}

/// Whether the row passes COMMAND LIST FILTERBY `kind` `value`.
bool passes(const kv::Command& row, std::string_view kind, std::string_view value) {
  if (equal_ignoring_case(kind, "PATTERN"))
    return value.size() <= kPatternBytesMax && kv::matches(to_lower(value), row.name);
  if (equal_ignoring_case(kind, "MODULE")) return false;
  return value.size() <= kPatternBytesMax &&
         (kv::categories_of(row) & kv::category_named(to_lower(value))) != 0;
}

void command_info(Session& session, kv::Args args) {
  const auto rows = rows_named(session, args.subspan(std::min<std::size_t>(args.size(), 2)));
  if (!rows) return;
  kv::ReplyWriter out = session.writer();
  out.array(rows->size());
  for (const kv::Command* const row : *rows)
    row == nullptr ? out.nil() : write_command_info(out, *row);
}

void command_alone(Session& session, kv::Args args) {
  if (args.size() > 1) return session.writer().error(unknown_subcommand_text(args));
  command_info(session, args);
}

void command_count(Session& session, kv::Args) {
  session.writer().count(rows_without_subcommands().size());
}

void command_docs(Session& session, kv::Args args) {
  auto rows = rows_named(session, args.subspan(2));
  if (!rows) return;
  std::erase(*rows, nullptr);
  kv::ReplyWriter out = session.writer();
  out.map(rows->size());
  for (const kv::Command* const row : *rows)
    write_command_docs(out, *row);
}

void command_list(Session& session, kv::Args args) {
  const kv::Args filter = args.subspan(2);
  const auto is_kind = [&](std::string_view kind) { return equal_ignoring_case(filter[1], kind); };
  const bool is_valid =
      filter.empty() || (filter.size() == 3 && equal_ignoring_case(filter[0], "FILTERBY") &&
                         (is_kind("MODULE") || is_kind("ACLCAT") || is_kind("PATTERN")));
  kv::ReplyWriter out = session.writer();
  if (!is_valid) return out.syntax_error();
  std::vector<std::string_view> names;
  for (const kv::Command* const row : all_commands().rows()) {
    if (filter.empty() || passes(*row, filter[1], filter[2])) names.push_back(row->name);
  }
  out.array(names.size());
  for (const std::string_view name : names)
    out.bulk(name);
}

/// Also GETKEYSANDFLAGS.
void command_getkeys(Session& session, kv::Args args) {
  const bool with_flags = equal_ignoring_case(args[1], "GETKEYSANDFLAGS");
  const kv::Args request = args.subspan(2);
  const ChosenCommand chosen = choose_command(request);
  kv::ReplyWriter out = session.writer();
  if (chosen.row == nullptr) return out.error("ERR Invalid command specified");
  if (chosen.row->access.empty() || chosen.row->access == "not_key")
    return out.error("ERR The command has no key arguments");
  if (!chosen.error.empty())
    return out.error("ERR Invalid number of arguments specified for command");
  std::vector<std::size_t> positions;
  chosen.row->find_keys(request, positions);
  if (positions.empty() && !kv::runs_a_script(*chosen.row))
    return out.error("ERR Invalid arguments specified for command");
  out.array(positions.size());
  for (std::size_t i = 0; i < positions.size(); ++i) {
    if (with_flags) out.array(2);
    out.bulk(request[positions[i]]);
    if (with_flags) write_key_access(out, *chosen.row, request, i);
  }
}

constexpr auto kCommandCommands = std::to_array<ServerCommand>({
    {{.name = "command",
      .arity = -1,
      .flags = kAnyTime,
      .group = kv::Group::server,
      .since = "2.8.13",
      .summary = "Describes the commands of this server.",
      .tips = "nondeterministic_output_order"},
     command_alone,
     kSlow},
    {{.name = "command|count",
      .arity = 2,
      .flags = kAnyTime,
      .group = kv::Group::server,
      .since = "2.8.13",
      .summary = "Returns the number of commands."},
     command_count,
     kSlow},
    {{.name = "command|docs",
      .arity = -2,
      .flags = kAnyTime,
      .group = kv::Group::server,
      .since = "7.0.0",
      .syntax = "command-name?*",
      .summary = "Documents commands.",
      .tips = "nondeterministic_output_order"},
     command_docs,
     kSlow},
    {{.name = "command|getkeys",
      .arity = -3,
      .flags = kAnyTime,
      .group = kv::Group::server,
      .since = "2.8.13",
      .syntax = "command arg?*",
      .summary = "Returns the keys of a command."},
     command_getkeys,
     kSlow},
    {{.name = "command|getkeysandflags",
      .arity = -3,
      .flags = kAnyTime,
      .group = kv::Group::server,
      .since = "7.0.0",
      .syntax = "command arg?*",
      .summary = "Returns the keys of a command and what it does with them."},
     command_getkeys,
     kSlow},
    help_row("command|help", kv::Group::server, "5.0.0"),
    {{.name = "command|info",
      .arity = -2,
      .flags = kAnyTime,
      .group = kv::Group::server,
      .since = "2.8.13",
      .syntax = "command-name?*",
      .summary = "Describes commands.",
      .tips = "nondeterministic_output_order"},
     command_info,
     kSlow},
    {{.name = "command|list",
      .arity = -2,
      .flags = kAnyTime,
      .group = kv::Group::server,
      .since = "7.0.0",
      .syntax = "filterby=FILTERBY?{module-name:string=MODULE category:string=ACLCAT "
                "pattern:pattern=PATTERN}",
      .summary = "Returns the names, all or those of FILTERBY.",
      .tips = "nondeterministic_output_order"},
     command_list,
     kSlow},
});

}  // namespace

std::span<const ServerCommand> command_commands() { return kCommandCommands; }

}  // namespace proa::server
