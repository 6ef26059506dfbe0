#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kv/commands/command.hpp"
#include "kv/definitions.hpp"
#include "kv/users/user_cache.hpp"

namespace proa::kv {

/// Why a user may not run a command.
struct Denial {
  /// Of several selectors, the one with the last reason is reported.
  enum class Reason : std::uint8_t {
    command,
    key,
    channel,
    sort_option,  ///< BY or GET without the right to read all keys
    slow_patterns
  };

  Reason reason = Reason::command;
  std::string_view object = {};  ///< the name of the command, key, channel or option
  std::size_t position = 0;      ///< of a key or channel among the arguments

  /// Redis's text, without the first word of an error.
  std::string text(std::string_view user, bool names_object = false) const;
};

/// Nothing: the user may run the command. The number of `args` must fit the row.
std::optional<Denial> denial_of(const User& user, const Command& row, Args args);
/// Whether any selector has this channel, or this pattern of PSUBSCRIBE.
bool may_listen_to(const User& user, std::string_view name, bool is_pattern);

/// Checks the commands of scripts. It keeps the users that it has parsed. Threads: one at a time.
class ScriptRights {
 public:
  /// Redis's text, such as `User ann has no permissions to run the 'set' command`. Empty: the user
  /// may run the command, which may also be one that the store does not have.
  std::string refusal_of(const Definitions& definitions, std::string_view user, const Command& row,
                         Args args);

 private:
  UserCache users_ = {};
};

}  // namespace proa::kv
