#include "kv/scripts/read_only.hpp"

#include "kv/scripts/stack.hpp"

namespace proa::kv::scripts {
namespace {

int refuse_change(lua_State* lua) { raise_text(lua, "Attempt to modify a readonly table"); }

}  // namespace

void make_read_only(lua_State* lua) {
  luaL_checkstack(lua, LUA_MINSTACK, nullptr);
  const int table = lua_gettop(lua);
  for (lua_pushnil(lua); lua_next(lua, table) != 0; lua_settop(lua, table + 1)) {
    if (!lua_istable(lua, -1)) continue;
    make_read_only(lua);
    lua_pushvalue(lua, -2);
    lua_insert(lua, -2);
    lua_rawset(lua, table);
  }
  wrap_in_table(lua, "__index");
  lua_pushcfunction(lua, refuse_change);
  lua_setfield(lua, -2, "__newindex");
  lua_pushboolean(lua, 0);
  lua_setfield(lua, -2, "__metatable");
  lua_newtable(lua);
  lua_insert(lua, -2);
  lua_setmetatable(lua, -2);
}

bool push_viewed(lua_State* lua, int index) {
  if (luaL_getmetafield(lua, index, "__newindex") == 0) return false;
  const bool is_view = lua_tocfunction(lua, -1) == refuse_change;
  lua_pop(lua, 1);
  return is_view && luaL_getmetafield(lua, index, "__index") != 0;
}

void check_writable(lua_State* lua, int index) {
  if (push_viewed(lua, index)) refuse_change(lua);
}

}  // namespace proa::kv::scripts
