#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kv/commands/command.hpp"
#include "kv/replies.hpp"

struct lua_State;

// Between RESP and the values of a BoundedState, by the rules of Redis.

namespace proa::kv::scripts {

/// Pushes a reply of the store, which is valid RESP.
void push_reply(lua_State* lua, std::string_view resp);

struct Protocols {
  Protocol of_client = Protocol::resp2;
  Protocol of_script = Protocol::resp2;  ///< see redis.setresp
};
/// Adds the value on top as a reply. One that is too long or too deep ends the script.
void write_reply(lua_State* lua, Protocols protocols, ReplyBytes& into);

/// The arguments of redis.call. It keeps its memory for the next call.
class Arguments {
 public:
  /// All values of the stack. Returns the text of an error, or an empty one.
  std::string_view read(lua_State* lua);
  Args args() const { return args_; }

 private:
  std::vector<std::string_view> args_ = {};
  std::string numbers_ = {};
};

}  // namespace proa::kv::scripts
