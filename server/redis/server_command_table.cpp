#include <algorithm>
#include <array>

#include "proa/base/detail/ascii.hpp"
#include "server/redis/command_facts.hpp"
#include "server/redis/command_table.hpp"
#include "server/redis/error_text.hpp"
#include "server/redis/local_commands.hpp"

// Commands about connections, transactions and the server.

namespace proa::server {
namespace {

constexpr CommandSpec local(std::string_view name, int arity, LocalCommand run,
                            std::string_view summary) {
  return {.name = name, .arity = arity, .run = run, .summary = summary};
}

constexpr CommandSpec group(std::string_view name, std::string_view summary) {
  return {.name = name, .arity = -2, .run = HasSubcommands{}, .summary = summary};
}

/// A subcommand with a key as its argument.
constexpr CommandSpec of_key(std::string_view name, int arity, DataCommand run,
                             std::string_view summary) {
  return {.name = name,
          .arity = arity,
          .run = run,
          .first_key = 2,
          .last_key = 2,
          .key_step = 1,
          .summary = summary};
}

constexpr CommandSpec help(std::string_view name) {
  return local(name, 2, &run_help, "Lists the subcommands.");
}

constexpr CommandSpec transaction(std::string_view name, TransactionControl run,
                                  std::string_view summary) {
  return {.name = name, .arity = 1, .run = run, .summary = summary};
}

constexpr std::array kCommands = std::to_array<CommandSpec>({
    local("auth", -2, &run_auth, "Authenticates the connection."),
    local("bgsave", -1, &run_bgsave, "Begins a snapshot."),
    group("client", "Tells about connections and changes them."),
    {.name = "command",
     .arity = -1,
     .run = HasSubcommands{.without = &run_command},
     .summary = "Describes the commands of this server."},
    group("config", "Tells settings of this server."),
    transaction("discard", TransactionControl::discard, "Gives up a transaction."),
    local("echo", 2, &run_echo, "Returns the given string."),
    transaction("exec", TransactionControl::execute, "Carries out a transaction."),
    local("hello", -1, &run_hello, "Chooses the protocol of the connection."),
    local("info", -1, &run_info, "Returns facts about this server."),
    local("lastsave", 1, &run_lastsave, "Returns the time of the last snapshot."),
    group("latency", "Tells about slow events, which this server does not record."),
    group("memory", "Tells how much memory is used."),
    transaction("multi", TransactionControl::begin, "Begins a transaction."),
    group("object", "Tells how values are stored."),
    local("ping", -1, &run_ping, "Returns PONG, or the given string."),
    local("quit", -1, &run_quit, "Closes the connection."),
    local("reset", 1, &run_reset, "Makes the connection as new."),
    local("role", 1, &run_role, "Returns whether this server leads."),
    {.name = "save",
     .arity = 1,
     .run = &run_save,
     .summary = "Stores a snapshot.",
     .runs_alone = true},
    local("select", 2, &run_select, "Selects the one database there is."),
    group("slowlog", "Tells about slow commands, which this server does not record."),
    local("time", 1, &run_time, "Returns the clock of this server."),
    local("unwatch", 1, &run_unwatch, "Forgets the watched keys."),
    local("wait", 3, &run_wait, "Returns how many other servers surely have the writes."),
    {.name = "watch",
     .arity = -2,
     .run = TransactionControl::watch,
     .first_key = 1,
     .last_key = -1,
     .key_step = 1,
     .summary = "Lets the next transaction run only if the keys do not change.",
     .runs_alone = true},
});
static_assert(std::ranges::is_sorted(kCommands, {}, &CommandSpec::name));

constexpr std::array kSubcommands = std::to_array<CommandSpec>({
    local("client|getname", 2, &run_client_getname, "Returns the name of the connection."),
    local("client|getredir", 2, &run_client_getredir, "Returns -1: no invalidations are sent."),
    help("client|help"),
    local("client|id", 2, &run_client_id, "Returns the number of the connection."),
    local("client|info", 2, &run_client_info, "Describes the connection."),
    local("client|kill", -3, &run_client_kill,
          "Ends the connection of an address, or those that fit ID, ADDR, LADDR, TYPE and USER."),
    local("client|list", -2, &run_client_list,
          "Describes all connections, or those of TYPE or ID."),
    local("client|no-evict", 3, &run_client_on_off, "Has no effect."),
    local("client|no-touch", 3, &run_client_on_off, "Has no effect."),
    local("client|pause", -3, &run_client_pause, "Delays all commands, or only WRITE commands."),
    local("client|reply", 3, &run_client_reply, "Chooses whether replies are sent: ON, OFF, SKIP."),
    local("client|setinfo", 4, &run_client_setinfo, "Stores the name or version of the library."),
    local("client|setname", 3, &run_client_setname, "Names the connection."),
    local("client|unblock", -3, &run_client_unblock, "Returns 0: no command blocks."),
    local("client|unpause", 2, &run_client_unpause, "Ends CLIENT PAUSE."),
    local("command|count", 2, &run_command_count, "Returns the number of commands."),
    local("command|docs", -2, &run_command_docs, "Documents commands."),
    local("command|getkeys", -4, &run_command_getkeys, "Returns the keys of a command."),
    local("command|getkeysandflags", -4, &run_command_getkeys,
          "Returns the keys of a command and what it does with them."),
    help("command|help"),
    local("command|info", -2, &run_command_info, "Describes commands."),
    local("command|list", -2, &run_command_list, "Returns the names, all or those of FILTERBY."),
    local("config|get", -3, &run_config_get, "Returns the settings that match the patterns."),
    help("config|help"),
    local("config|resetstat", 2, &run_config_resetstat, "Sets the counters of INFO to 0."),
    local("config|rewrite", 2, &run_config_rewrite, "Is refused."),
    local("config|set", -4, &run_config_set, "Is refused."),
    local("latency|doctor", 2, &run_latency_doctor, "Says that nothing is recorded."),
    local("latency|graph", 3, &run_latency_graph, "Finds no events."),
    help("latency|help"),
    local("latency|histogram", -2, &run_latency_histogram, "Finds no commands."),
    local("latency|history", 3, &reply_empty, "Finds no events."),
    local("latency|latest", 2, &reply_empty, "Finds no events."),
    local("latency|reset", -2, &reply_zero, "Finds no events."),
    local("memory|doctor", 2, &run_memory_doctor, "Says how full the memory is."),
    help("memory|help"),
    local("memory|purge", 2, &reply_ok, "Has no effect."),
    of_key("memory|usage", -3, &parse_memory_usage, "Returns the bytes that a key uses."),
    of_key("object|encoding", 3, &parse_object_encoding, "Returns how the value is stored."),
    help("object|help"),
    local("slowlog|get", -2, &run_slowlog_get, "Finds no commands."),
    help("slowlog|help"),
    local("slowlog|len", 2, &reply_zero, "Returns 0."),
    local("slowlog|reset", 2, &reply_ok, "Has no effect."),
});
static_assert(std::ranges::is_sorted(kSubcommands, {}, &CommandSpec::name));

std::string unknown_command_text(Arguments arguments) {
  std::string rest;
  for (const SharedBytes& argument : arguments.subspan(1)) {
    if (rest.size() >= kShownBytesMax) break;
    rest += '\'';
    rest += text_of(argument).substr(0, kShownBytesMax - rest.size());
    rest += "' ";
  }
  return "ERR unknown command '" + shown(arguments.front()) +
         "', with args beginning with: " + rest;
}

const CommandSpec* find_subcommand(std::string_view command, ByteView word) {
  return find_command(view_of(std::string{command} + "|" + shown(word)));
}

}  // namespace

std::span<const CommandSpec> server_commands() { return kCommands; }
std::span<const CommandSpec> all_subcommands() { return kSubcommands; }

ChosenCommand choose_command(Arguments arguments) {
  const CommandSpec* command = find_command(arguments.front());
  if (command == nullptr || command->name.contains('|')) {
    return {.error = unknown_command_text(arguments)};
  }
  if (std::holds_alternative<HasSubcommands>(command->run) && arguments.size() > 1) {
    const std::string_view name = command->name;
    command = find_subcommand(name, arguments[1]);
    if (command == nullptr) {
      return {.error = "ERR unknown subcommand '" + shown(arguments[1]) + "'. Try " +
                       to_upper(name) + " HELP."};
    }
  }
  const bool fits = arity_fits(*command, arguments.size());
  return {.command = command, .error = fits ? std::string{} : wrong_arity_text(command->name)};
}

LocalCommand local_command(const CommandSpec& command) {
  if (const auto* const local = std::get_if<LocalCommand>(&command.run)) return *local;
  const auto* const group = std::get_if<HasSubcommands>(&command.run);
  return group == nullptr ? nullptr : group->without;
}

bool adds_data(const CommandSpec* command) {
  return command->writes && has_flag(command->name, "denyoom");
}

std::string wrong_arity_text(std::string_view command) {
  return "ERR wrong number of arguments for '" + std::string{command} + "' command";
}

}  // namespace proa::server
