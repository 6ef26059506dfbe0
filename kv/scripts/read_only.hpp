#pragma once

struct lua_State;

// LuaJIT has no read-only tables. So scripts get an empty table whose hidden metatable reads the
// real one. The functions of Lua that ignore metatables must ask whether a table is such a view.

namespace proa::kv::scripts {

/// Replaces the table on top by its view, and likewise the tables in it, which form no cycle.
void make_read_only(lua_State* lua);
/// If the value is a view, pushes its real table, which no script may get.
bool push_viewed(lua_State* lua, int index);
/// Raises an error if the value is a view.
void check_writable(lua_State* lua, int index);

}  // namespace proa::kv::scripts
