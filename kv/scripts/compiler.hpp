#pragma once

#include <string_view>

struct lua_State;

namespace proa::kv::scripts {

/// Compiles source of Lua 5.1 and pushes its function. False: it has pushed the text of an error.
/// The state is a BoundedState.
bool push_compiled(lua_State* lua, std::string_view source, const char* name);

/// Sets `load`, `loadstring` and what compiled code needs in the table on top.
void add_compiler_functions(lua_State* lua);

}  // namespace proa::kv::scripts
