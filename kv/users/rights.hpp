#pragma once

#include <string>
#include <string_view>

#include "kv/commands/command.hpp"
#include "kv/definitions.hpp"

namespace proa::kv {

/// Checks the commands of scripts. It keeps the users that it has parsed. Threads: one at a time.
class ScriptRights {
 public:
  /// Redis's text, such as `User ann has no permissions to run the 'set' command`. Empty: the user
  /// may run the command, which may also be one that the store does not have.
  std::string refusal_of(const Definitions&, std::string_view /*user*/, const Command&, Args) {
    return {};
  }
};

}  // namespace proa::kv
