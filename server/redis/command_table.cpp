#include "server/redis/command_table.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <vector>

#include "proa/base/detail/ascii.hpp"

namespace proa::server {
namespace {

constexpr CommandSpec data(std::string_view name, int arity, DataCommand run) {
  return {.name = name, .arity = arity, .run = run, .first_key = 1, .last_key = 1, .key_step = 1};
}

constexpr CommandSpec read(std::string_view name, int arity, DataCommand run,
                           std::string_view summary) {
  CommandSpec spec = data(name, arity, run);
  spec.summary = summary;
  return spec;
}

constexpr CommandSpec write(std::string_view name, int arity, DataCommand run,
                            std::string_view summary) {
  CommandSpec spec = read(name, arity, run, summary);
  spec.writes = true;
  return spec;
}

/// All arguments are keys.
constexpr CommandSpec of_keys(CommandSpec spec) {
  spec.last_key = -1;
  return spec;
}

constexpr CommandSpec of_pairs(CommandSpec spec) {
  spec.last_key = -1;
  spec.key_step = 2;
  return spec;
}

constexpr CommandSpec of_no_key(CommandSpec spec) {
  spec.first_key = spec.last_key = spec.key_step = 0;
  return spec;
}

constexpr CommandSpec of_two_keys(CommandSpec spec) {
  spec.last_key = 2;
  return spec;
}

constexpr std::array kDataCommands = {
    write("append", 3, &parse_append, "Appends a string to the value of a key."),
    of_two_keys(write("copy", -3, &parse_copy, "Copies the value of a key to another key.")),
    of_no_key(read("dbsize", 1, &parse_dbsize, "Returns the number of keys.")),
    write("decr", 2, &parse_decr, "Subtracts one from the integer value of a key."),
    write("decrby", 3, &parse_decrby, "Subtracts a number from the integer value of a key."),
    of_keys(write("del", -2, &parse_del, "Deletes keys.")),
    write("delex", -2, &parse_delex, "Deletes a key that has a certain value."),
    read("dump", 2, &parse_dump, "Returns the value of a key in the format of RESTORE."),
    of_keys(read("exists", -2, &parse_exists, "Returns how many of the keys exist.")),
    write("expire", -3, &parse_expire, "Sets the seconds after which a key expires."),
    write("expireat", -3, &parse_expireat, "Sets the Unix time when a key expires."),
    read("expiretime", 2, &parse_expiretime, "Returns the Unix time when a key expires."),
    of_no_key(write("flushall", -1, &parse_flush, "Deletes all keys.")),
    of_no_key(write("flushdb", -1, &parse_flush, "Deletes all keys.")),
    read("get", 2, &parse_get, "Returns the value of a key."),
    write("getdel", 2, &parse_getdel, "Returns the value of a key and deletes it."),
    write("getex", -2, &parse_getex, "Returns the value of a key and sets when it expires."),
    read("getrange", 4, &parse_getrange, "Returns a part of the value of a key."),
    write("getset", 3, &parse_getset, "Sets a key and returns its old value."),
    write("incr", 2, &parse_incr, "Adds one to the integer value of a key."),
    write("incrby", 3, &parse_incrby, "Adds a number to the integer value of a key."),
    write("incrbyfloat", 3, &parse_incrbyfloat, "Adds a decimal number to the value of a key."),
    of_no_key(read("keys", 2, &parse_keys, "Returns all keys that match a pattern.")),
    of_two_keys(
        read("lcs", -3, &parse_lcs, "Returns the longest common subsequence of two values.")),
    of_keys(read("mget", -2, &parse_mget, "Returns the values of several keys.")),
    write("move", 3, &parse_move, "Moves a key to another database; there is only one."),
    of_pairs(write("mset", -3, &parse_mset, "Sets several keys at once.")),
    of_pairs(write("msetnx", -3, &parse_msetnx, "Sets several keys if none of them exists.")),
    write("persist", 2, &parse_persist, "Makes a key stay until it is deleted."),
    write("pexpire", -3, &parse_pexpire, "Sets the milliseconds after which a key expires."),
    write("pexpireat", -3, &parse_pexpireat,
          "Sets the Unix time in milliseconds when a key expires."),
    read("pexpiretime", 2, &parse_pexpiretime,
         "Returns the Unix time in milliseconds when a key expires."),
    write("psetex", 4, &parse_psetex, "Sets a key that expires after some milliseconds."),
    read("pttl", 2, &parse_pttl, "Returns the milliseconds until a key expires."),
    of_no_key(read("randomkey", 1, &parse_randomkey, "Returns one of the keys.")),
    of_two_keys(write("rename", 3, &parse_rename, "Gives a key another name.")),
    of_two_keys(write("renamenx", 3, &parse_renamenx, "Gives a key another name that is free.")),
    write("restore", -4, &parse_restore, "Sets a key to a value that DUMP returned."),
    of_no_key(read("scan", -2, &parse_scan, "Returns some of the keys and where to go on.")),
    write("set", -3, &parse_set, "Sets the value of a key."),
    write("setex", 4, &parse_setex, "Sets a key that expires after some seconds."),
    write("setnx", 3, &parse_setnx, "Sets a key that does not exist."),
    write("setrange", 4, &parse_setrange, "Writes into the value of a key."),
    read("strlen", 2, &parse_strlen, "Returns the length of the value of a key."),
    read("substr", 4, &parse_getrange, "Returns a part of the value of a key."),
    of_keys(read("touch", -2, &parse_exists, "Returns how many of the keys exist.")),
    read("ttl", 2, &parse_ttl, "Returns the seconds until a key expires."),
    read("type", 2, &parse_type, "Returns the type of the value of a key."),
    of_keys(write("unlink", -2, &parse_del, "Deletes keys.")),
};

std::vector<CommandSpec> merged() {
  std::vector<CommandSpec> all;
  std::ranges::merge(kDataCommands, server_commands(), std::back_inserter(all), {},
                     &CommandSpec::name, &CommandSpec::name);
  return all;
}

/// Commands and subcommands by the first byte of their names. Few of a list have the same length,
/// so a search compares fewer names than a binary search of all.
using CommandsByLetter = std::array<std::vector<const CommandSpec*>, 256>;

CommandsByLetter by_letter() {
  CommandsByLetter lists;
  for (const auto commands : {all_commands(), all_subcommands()}) {
    for (const CommandSpec& command : commands)
      lists[static_cast<unsigned char>(command.name.front())].push_back(&command);
  }
  return lists;
}

}  // namespace

std::span<const CommandSpec> all_commands() {
  static const std::vector<CommandSpec> all = merged();
  return all;
}

const CommandSpec* find_command(ByteView name) {
  static const CommandsByLetter lists = by_letter();
  const std::string_view text = text_of(name);
  if (text.empty()) return nullptr;
  for (const CommandSpec* const command : lists[static_cast<unsigned char>(to_lower(text.front()))])
    if (equal_ignoring_case(text, command->name)) return command;
  return nullptr;
}

bool arity_fits(const CommandSpec& command, std::size_t arguments) {
  const auto given = static_cast<std::int64_t>(arguments);
  return command.arity >= 0 ? given == command.arity : given >= -command.arity;
}

}  // namespace proa::server
