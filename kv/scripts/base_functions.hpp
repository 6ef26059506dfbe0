#pragma once

#include <cstdint>

struct lua_State;

namespace proa::kv::scripts {

/// The state of math.random, which has the numbers of lrand48 as in Redis.
struct RandomState {
  std::uint64_t bits = 0;
};

/// Replaces the functions of Lua's libraries with which a script could pass a limit or affect other
/// scripts. The state is a BoundedState, and `random` outlives it.
void replace_base_functions(lua_State* lua, RandomState& random);

}  // namespace proa::kv::scripts
