#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "kv/pattern.hpp"
#include "proa/base/detail/ascii.hpp"
#include "server/redis/command_facts.hpp"
#include "server/redis/command_syntax.hpp"
#include "server/redis/command_table.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/local_commands.hpp"
#include "server/redis/session.hpp"

// COMMAND: what Redis tells about its commands, in its order.

namespace proa::server {
namespace {

/// In one request for COMMAND INFO or DOCS: the reply to each may have some kilobytes.
constexpr std::size_t kNamesMax = 1024;
constexpr std::size_t kPatternBytesMax = 64;  ///< of COMMAND LIST; no name is that long

/// How a command finds some of its keys.
struct KeySpec {
  int first = 0;              ///< position of the first key
  int last = 0;               ///< relative to `first`; -1: the last argument
  std::string_view use = {};  ///< such as `RW access`
};

std::vector<KeySpec> key_specs(const CommandSpec& command) {
  if (command.first_key == 0) return {};
  std::vector<std::string_view> uses = split(facts_of(command.name).keys, "; ");
  if (uses.empty()) uses.emplace_back(command.writes ? "RW update" : "RO access");
  const int last = command.last_key < 0 ? command.last_key : command.last_key - command.first_key;
  std::vector<KeySpec> specs;
  for (const std::string_view use : uses) {
    const auto position = static_cast<int>(specs.size());
    specs.push_back(
        {.first = command.first_key + position, .last = uses.size() == 1 ? last : 0, .use = use});
  }
  return specs;
}

/// In the order of Redis.
std::vector<std::string> categories_of(const CommandSpec& command) {
  constexpr std::array<std::string_view, 10> kAll{"keyspace",   "read",       "write", "string",
                                                  "admin",      "fast",       "slow",  "dangerous",
                                                  "connection", "transaction"};
  const CommandFacts& facts = facts_of(command.name);
  std::vector<std::string_view> found = split(facts.categories, " ");
  found.emplace_back(has_flag(command.name, "fast") ? "fast" : "slow");
  for (const std::string_view flag : split(facts.flags, " ")) {
    if (flag == "write" || flag == "admin") found.push_back(flag);
    if (flag == "readonly") found.emplace_back("read");
    if (flag == "admin") found.emplace_back("dangerous");
  }
  std::vector<std::string> categories;
  for (const std::string_view category : kAll) {
    if (std::ranges::contains(found, category)) categories.push_back("@" + std::string{category});
  }
  return categories;
}

/// The subcommands of `client` are those with names like `client|list`.
std::vector<const CommandSpec*> subcommands_of(const CommandSpec& command) {
  std::vector<const CommandSpec*> found;
  const std::string prefix = std::string{command.name} + "|";
  for (const CommandSpec& one : all_subcommands()) {
    if (one.name.starts_with(prefix)) found.push_back(&one);
  }
  return found;
}

void write_simple_set(resp::ReplyWriter& out, const std::vector<std::string_view>& words) {
  out.set(words.size());
  for (const std::string_view word : words)
    out.simple(word);
}

void write_key_spec(resp::ReplyWriter& out, const KeySpec& spec, int step) {
  out.map(3);
  out.bulk("flags");
  write_simple_set(out, split(spec.use, " "));
  out.bulk("begin_search");
  out.map(2);
  out.bulk("type");
  out.bulk("index");
  out.bulk("spec");
  out.map(1);
  out.bulk("index");
  out.integer(spec.first);
  out.bulk("find_keys");
  out.map(2);
  out.bulk("type");
  out.bulk("range");
  out.bulk("spec");
  out.map(3);
  out.bulk("lastkey");
  out.integer(spec.last);
  out.bulk("keystep");
  out.integer(step);
  out.bulk("limit");
  out.integer(0);
}

/// An element of COMMAND INFO.
void describe(resp::ReplyWriter& out, const CommandSpec& command) {
  const CommandFacts& facts = facts_of(command.name);
  out.array(10);
  out.bulk(command.name);
  out.integer(command.arity);
  write_simple_set(out, split(facts.flags, " "));
  out.integer(command.first_key);
  out.integer(command.last_key);
  out.integer(command.key_step);
  const std::vector<std::string> categories = categories_of(command);
  write_simple_set(out, {categories.begin(), categories.end()});
  const std::vector<std::string_view> tips = split(facts.tips, " ");
  out.set(tips.size());
  for (const std::string_view tip : tips)
    out.bulk(tip);
  const std::vector<KeySpec> specs = key_specs(command);
  out.set(specs.size());
  for (const KeySpec& spec : specs)
    write_key_spec(out, spec, command.key_step);
  const std::vector<const CommandSpec*> subcommands = subcommands_of(command);
  out.set(subcommands.size());
  for (const CommandSpec* const one : subcommands)
    describe(out, *one);
}

/// An element of COMMAND DOCS.
void document(resp::ReplyWriter& out, const CommandSpec& command) {
  const CommandFacts& facts = facts_of(command.name);
  const std::vector<const CommandSpec*> subcommands = subcommands_of(command);
  const std::string_view syntax = syntax_of(command.name);
  out.bulk(command.name);
  out.map(std::size_t{3} + (subcommands.empty() ? 0 : 1) + (syntax.empty() ? 0 : 1));
  out.bulk("summary");
  out.bulk(command.summary);
  out.bulk("since");
  out.bulk(facts.since.empty() ? "7.0.0" : facts.since);
  out.bulk("group");
  out.bulk(facts.group.empty() ? "string" : facts.group);
  if (!syntax.empty()) {
    out.bulk("arguments");
    write_arguments(out, syntax, key_specs(command).size());
  }
  if (subcommands.empty()) return;
  out.bulk("subcommands");
  out.map(subcommands.size());
  for (const CommandSpec* const one : subcommands)
    document(out, *one);
}

/// Whether `command` passes COMMAND LIST FILTERBY `kind` `value`.
bool passes(const CommandSpec& command, ByteView kind, ByteView value) {
  if (same_word(kind, "PATTERN")) {
    return value.size() <= kPatternBytesMax && kv::matches(to_lower(text_of(value)), command.name);
  }
  if (same_word(kind, "MODULE")) return false;
  return std::ranges::any_of(categories_of(command), [&](const std::string& category) {
    return same_word(value, std::string_view{category}.substr(1));
  });
}

/// Positions of the keys in a request for `command`.
std::vector<std::size_t> key_positions(const CommandSpec& command, std::size_t arguments) {
  std::vector<std::size_t> positions;
  if (command.first_key == 0) return positions;
  const auto count = static_cast<std::ptrdiff_t>(arguments);
  const std::ptrdiff_t last = command.last_key < 0 ? count + command.last_key : command.last_key;
  for (std::ptrdiff_t at = command.first_key; at <= last; at += command.key_step)
    positions.push_back(static_cast<std::size_t>(at));
  return positions;
}

/// Replies an error if there are too many names.
bool refuse_names(Session& session, Arguments names) {
  if (names.size() <= kNamesMax) return false;
  session.writer().error("ERR too many commands in one request; at most " +
                         std::to_string(kNamesMax));
  return true;
}

}  // namespace

void run_command(Session& session, Arguments) {
  resp::ReplyWriter out = session.writer();
  out.array(all_commands().size());
  for (const CommandSpec& command : all_commands())
    describe(out, command);
}

void run_command_count(Session& session, Arguments) {
  session.writer().integer(static_cast<std::int64_t>(all_commands().size()));
}

void run_command_info(Session& session, Arguments arguments) {
  const Arguments names = arguments.subspan(2);
  if (names.empty()) return run_command(session, arguments);
  if (refuse_names(session, names)) return;
  resp::ReplyWriter out = session.writer();
  out.array(names.size());
  for (const SharedBytes& name : names) {
    const CommandSpec* const command = find_command(name);
    command == nullptr ? out.nil() : describe(out, *command);
  }
}

void run_command_docs(Session& session, Arguments arguments) {
  const Arguments names = arguments.subspan(2);
  if (refuse_names(session, names)) return;
  std::vector<const CommandSpec*> wanted;
  for (const SharedBytes& name : names) {
    if (const CommandSpec* const command = find_command(name)) wanted.push_back(command);
  }
  if (names.empty()) {
    for (const CommandSpec& command : all_commands())
      wanted.push_back(&command);
  }
  resp::ReplyWriter out = session.writer();
  out.map(wanted.size());
  for (const CommandSpec* const command : wanted)
    document(out, *command);
}

void run_command_list(Session& session, Arguments arguments) {
  const Arguments filter = arguments.subspan(2);
  const bool is_valid =
      filter.empty() || (filter.size() == 3 && same_word(filter[0], "FILTERBY") &&
                         (same_word(filter[1], "MODULE") || same_word(filter[1], "ACLCAT") ||
                          same_word(filter[1], "PATTERN")));
  if (!is_valid) return session.writer().error(kSyntaxError);
  std::vector<std::string_view> names;
  const auto take = [&](const CommandSpec& command) {
    if (filter.empty() || passes(command, filter[1], filter[2])) names.push_back(command.name);
  };
  std::ranges::for_each(all_commands(), take);
  if (!filter.empty()) std::ranges::for_each(all_subcommands(), take);
  resp::ReplyWriter out = session.writer();
  out.array(names.size());
  for (const std::string_view name : names)
    out.bulk(name);
}

void run_command_getkeys(Session& session, Arguments arguments) {
  const bool with_flags = same_word(arguments[1], "GETKEYSANDFLAGS");
  const Arguments request = arguments.subspan(2);
  const ChosenCommand chosen = choose_command(request);
  resp::ReplyWriter out = session.writer();
  if (chosen.command == nullptr) return out.error("ERR Invalid command specified");
  if (!chosen.error.empty()) {
    return out.error("ERR Invalid number of arguments specified for command");
  }
  const std::vector<std::size_t> positions = key_positions(*chosen.command, request.size());
  if (positions.empty()) return out.error("ERR The command has no key arguments");
  std::vector<std::string> encoded_flags;
  for (const KeySpec& spec : key_specs(*chosen.command)) {
    resp::ReplyWriter flags{session.protocol, encoded_flags.emplace_back()};
    write_simple_set(flags, split(spec.use, " "));
  }
  out.array(positions.size());
  for (std::size_t i = 0; i < positions.size(); ++i) {
    if (with_flags) out.array(2);
    out.bulk(text_of(request[positions[i]]));
    if (with_flags) session.reply += encoded_flags[std::min(i, encoded_flags.size() - 1)];
  }
}

}  // namespace proa::server
