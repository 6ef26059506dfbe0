#pragma once

#include <cstddef>

struct lua_State;

namespace proa::kv::lua {

/// Bounds the work of functions in C++, during which Lua runs no hook.
class Limits {
 public:
  virtual ~Limits() = default;
  /// Raises an error of Lua if the script must end, or if calls are nested too deeply for the
  /// stack. Call it before a callback, and once a millisecond or after each pass over one string or
  /// table.
  virtual void check(lua_State* state) = 0;
  /// How much memory the script may still take; a buffer outside Lua must stay below that.
  virtual std::size_t bytes_left() const = 0;
  /// Ends the script for lack of memory, and raises an error of Lua.
  [[noreturn]] virtual void exceed_memory(lua_State* state) = 0;
};

/// Sets the globals `cjson`, `cmsgpack` and `struct`, and replaces the functions of `string` and
/// `table` whose time has no bound, which must be open. The caller must replace table.insert.
/// `limits` outlives the state.
void open_libraries(lua_State* state, Limits& limits);
/// Takes back what a script has set, such as cjson.encode_max_depth. Quick if it has set nothing.
void reset_libraries(lua_State* state);

}  // namespace proa::kv::lua
