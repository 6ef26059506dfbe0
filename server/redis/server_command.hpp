#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/commands/command.hpp"
#include "kv/commands/command_table.hpp"
#include "kv/replies.hpp"

namespace proa::server {

struct Session;

using Traits = std::uint8_t;
/// It runs after all earlier requests of its connection are answered, and before later ones.
inline constexpr Traits kAlone = 1U << 0;
inline constexpr Traits kNotQueued = 1U << 1;  ///< it runs at once, also in a transaction
/// It looks at all commands, settings or clients, however short the request is; see LongWork.
inline constexpr Traits kSlow = 1U << 2;
inline constexpr Traits kWhileSubscribed = 1U << 3;  ///< see Session::is_subscribed

/// Most commands of the server have these flags.
inline constexpr kv::Flags kAnyTime = kv::kLoading | kv::kStale;
inline constexpr kv::Flags kForAdmins = kAnyTime | kv::kAdmin | kv::kNoScript;

/// A command that this server answers without the store.
struct ServerCommand {
  kv::Command row = {};
  /// Writes the reply to the session. nullptr: the command only has subcommands.
  void (*run)(Session& session, kv::Args args) = nullptr;
  Traits traits = 0;
};

// Each function returns the rows of the file with its name.
std::span<const ServerCommand> acl_commands();
std::span<const ServerCommand> blocking_commands();
std::span<const ServerCommand> client_commands();
std::span<const ServerCommand> cluster_commands();
std::span<const ServerCommand> command_commands();
std::span<const ServerCommand> config_commands();
std::span<const ServerCommand> connection_commands();
std::span<const ServerCommand> info_commands();
std::span<const ServerCommand> script_kill_commands();
std::span<const ServerCommand> sentinel_commands();
std::span<const ServerCommand> server_commands();
std::span<const ServerCommand> slow_log_commands();
std::span<const ServerCommand> subscribe_commands();
std::span<const ServerCommand> sync_commands();
std::span<const ServerCommand> tracking_commands();
std::span<const ServerCommand> transaction_commands();

/// The commands that clients know: those of the server and of the store.
const kv::CommandTable& all_commands();
/// For a row of all_commands(). nullptr: the store runs it.
const ServerCommand* server_command_of(const kv::Command& row);
std::vector<const kv::Command*> subcommands_of(const kv::Command& row);

struct ChosenCommand {
  const kv::Command* row = nullptr;
  const ServerCommand* own = nullptr;  ///< nullptr: the store runs it
  std::string error = {};              ///< Redis's text if there is none, or if its arity is wrong

  bool has(Traits any) const { return own != nullptr && (own->traits & any) != 0; }
};
/// `args` must not be empty.
ChosenCommand choose_command(kv::Args args);
std::string unknown_subcommand_text(kv::Args args);

/// Runs the command, notes it in the session, and leaves its reply in Session::reply. A command
/// that sets Session::later is not noted. `row` is one of all_commands().
void run_command(const kv::Command& row, Session& session, kv::Args args);

/// The number in SELECT, if there is such a database.
std::optional<std::uint8_t> database_named(std::string_view word);
/// The protocol that HELLO with these arguments would set. Nothing: it names none, or would fail.
std::optional<kv::Protocol> protocol_chosen_by(const Session& session, kv::Args hello);

// Functions for rows of several files.
void reply_help(Session& session, kv::Args args);   ///< lists the subcommands
void reply_empty(Session& session, kv::Args args);  ///< an empty array
void reply_ok(Session& session, kv::Args args);
void reply_zero(Session& session, kv::Args args);

constexpr ServerCommand help_row(std::string_view name, kv::Group group, std::string_view since) {
  return {{.name = name,
           .arity = 2,
           .flags = kAnyTime,
           .group = group,
           .since = since,
           .summary = "Lists the subcommands."},
          reply_help};
}

}  // namespace proa::server
