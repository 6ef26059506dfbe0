#pragma once

struct lua_State;

namespace proa::kv::lua {

// Each of these fills the table on top of the stack. The Context lies below the table.
void fill_cjson(lua_State* state);
void fill_cmsgpack(lua_State* state);
void fill_struct(lua_State* state);
void fill_string(lua_State* state);
void fill_table(lua_State* state);

/// Gives the global cjson its default settings.
void reset_cjson(lua_State* state);

}  // namespace proa::kv::lua
