#include "kv/lua/functions.hpp"
#include "kv/lua/work.hpp"

// Of the functions of `table`, insert and sort can loop in C for long. LuaJIT's remove, foreach and
// foreachi are bytecode, which runs the hook. concat and maxn take one pass over table and result.

namespace proa::kv::lua {
namespace {

int compare_by_operator(lua_State* state) {
  Work work{state};
  const int type = lua_type(state, 1);
  if (type == LUA_TNUMBER || type == LUA_TSTRING) {
    work.count(Work::kStepsPerValue + (type == LUA_TSTRING ? lua_objlen(state, 1) : 0));
  } else {
    work.check();  // __lt may be a function in C
  }
  lua_pushboolean(state, lua_lessthan(state, 1, 2));
  return 1;
}

/// The second upvalue is a function in C.
int compare_by_function(lua_State* state) {
  Work{state}.check();
  lua_pushvalue(state, lua_upvalueindex(2));
  lua_insert(state, 1);
  lua_call(state, 2, 1);
  return 1;
}

/// Calls LuaJIT's sort, the second upvalue, with a comparison that runs the hook or checks the
/// limits. So equal elements get the same order as in Redis.
int table_sort(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  lua_settop(state, 2);
  if (!lua_isnil(state, 2)) luaL_checktype(state, 2, LUA_TFUNCTION);
  Work{state}.check();  // the comparison may call sort again
  if (lua_isnil(state, 2) || lua_iscfunction(state, 2) != 0) {
    const lua_CFunction compare = lua_isnil(state, 2) ? compare_by_operator : compare_by_function;
    lua_pushvalue(state, lua_upvalueindex(1));
    lua_insert(state, 2);
    lua_pushcclosure(state, compare, 2);
  }
  lua_pushvalue(state, lua_upvalueindex(2));
  lua_insert(state, 1);
  lua_call(state, 2, 0);
  return 0;
}

}  // namespace

void fill_table(lua_State* state) {
  lua_pushvalue(state, -2);
  lua_getfield(state, -2, "sort");
  lua_pushcclosure(state, table_sort, 2);
  lua_setfield(state, -2, "sort");
  lua_pushnil(state);
  lua_setfield(state, -2, "move");  // not of Lua 5.1
}

}  // namespace proa::kv::lua
