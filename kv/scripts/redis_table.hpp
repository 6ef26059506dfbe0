#pragma once

#include <cstddef>

#include "kv/commands/script_host.hpp"
#include "kv/replies.hpp"
#include "kv/scripts/conversions.hpp"
#include "kv/scripts/inner_commands.hpp"
#include "kv/scripts/registration.hpp"

namespace proa::kv::scripts {

/// What the functions of the table `redis` work with.
struct RedisTable {
  ScriptHost* host = nullptr;
  InnerCommands* commands = nullptr;     ///< only while a script or a function runs
  Registration* registration = nullptr;  ///< only while a library loads
  // These keep their memory between calls.
  Arguments arguments = {};
  ReplyBytes reply = {};

  /// Pushes the table. The state is a BoundedState, which this object outlives.
  void push(lua_State* lua);
  ReplyBytes& empty_reply();
};

}  // namespace proa::kv::scripts
