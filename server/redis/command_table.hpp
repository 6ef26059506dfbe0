#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "kv/level1/data_commands.hpp"

namespace proa::server {

struct Session;

/// Parses a command that reads or writes keys; the replica answers it.
using DataCommand = DataRequest (*)(Arguments arguments);
/// Answers at once, without the replica.
using LocalCommand = void (*)(Session& session, Arguments arguments);

/// MULTI, DISCARD, EXEC and WATCH.
enum class TransactionControl : std::uint8_t { begin, discard, execute, watch };

/// The second argument chooses the command, such as `client|list`.
struct HasSubcommands {
  LocalCommand without = nullptr;  ///< for a request without a second argument
};

/// A command of the Redis protocol, with the facts that COMMAND returns.
struct CommandSpec {
  std::string_view name = {};  ///< lower case
  int arity = 0;               ///< number of arguments, the name included; -n: at least n
  bool writes = false;
  std::variant<DataCommand, LocalCommand, TransactionControl, HasSubcommands> run =
      DataCommand{nullptr};
  int first_key = 0;  ///< position of the first key; 0: no keys
  int last_key = 0;   ///< -1: the last argument
  int key_step = 0;
  std::string_view summary = {};
  /// Runs after all earlier requests of the connection are answered, and before later ones.
  bool runs_alone = false;
};

// In alphabetical order.
std::span<const CommandSpec> all_commands();     ///< without subcommands
std::span<const CommandSpec> server_commands();  ///< those of them that do not read or write keys
std::span<const CommandSpec> all_subcommands();  ///< with names such as `client|list`
const CommandSpec* find_command(ByteView name);  ///< also a subcommand; nullptr: unknown

struct ChosenCommand {
  const CommandSpec* command = nullptr;
  std::string error = {};  ///< Redis's text if there is none, or if its arity does not fit
};
ChosenCommand choose_command(Arguments arguments);
std::string wrong_arity_text(std::string_view command);
LocalCommand local_command(const CommandSpec& command);  ///< nullptr: another kind
/// It is refused at the memory limit.
bool adds_data(const CommandSpec* command);

bool arity_fits(const CommandSpec& command, std::size_t arguments);

}  // namespace proa::server
