#include "kv/scripts/base_functions.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "kv/scripts/bounded_state.hpp"
#include "kv/scripts/read_only.hpp"
#include "kv/scripts/stack.hpp"

// Functions in C run no hook. So each one that calls a value of the script checks the limits: the
// value may be the function itself.

namespace proa::kv::scripts {
namespace {

constexpr int kOriginal = lua_upvalueindex(1);
constexpr int kMovesPerCheck = 4096;

int call_original(lua_State* lua) {
  lua_pushvalue(lua, kOriginal);
  lua_insert(lua, 1);
  lua_call(lua, lua_gettop(lua) - 1, LUA_MULTRET);
  return lua_gettop(lua);
}

/// Replaces a function and all values above it by its results, or by its error.
bool try_call(lua_State* lua, int function) {
  BoundedState& state = BoundedState::of(lua);
  state.check_depth(lua);
  const int status = lua_pcall(lua, lua_gettop(lua) - function, LUA_MULTRET, 0);
  if (status == 0) return true;
  if (status == LUA_ERRMEM) state.exceed_memory(lua);
  state.check(lua);
  return false;
}

int return_with_status(lua_State* lua, bool is_ok) {
  luaL_checkstack(lua, 1, "too many results");
  lua_pushboolean(lua, is_ok ? 1 : 0);
  lua_insert(lua, 1);
  return lua_gettop(lua);
}

/// As in Redis, it gives the text of an error of redis.call, and not its table.
int protected_call(lua_State* lua) {
  luaL_checkany(lua, 1);
  const bool is_ok = try_call(lua, 1);
  if (!is_ok && lua_istable(lua, 1)) {
    if (push_field(lua, 1, "err") == LUA_TSTRING) lua_replace(lua, 1);
    lua_settop(lua, 1);
  }
  return return_with_status(lua, is_ok);
}

/// The handler runs after the stack has unwound. Before that it would run inside the hook that has
/// raised the error, where nothing could end it.
int protected_call_with_handler(lua_State* lua) {
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  lua_insert(lua, 1);
  if (try_call(lua, 2)) {
    lua_remove(lua, 1);
    return return_with_status(lua, true);
  }
  if (!try_call(lua, 1)) {
    lua_settop(lua, 0);
    push_text(lua, "error in error handling");
  }
  lua_settop(lua, 1);
  return return_with_status(lua, false);
}

int to_text(lua_State* lua) {
  luaL_checkany(lua, 1);
  lua_settop(lua, 1);
  if (lua_tolstring(lua, 1, nullptr) != nullptr) return 1;
  BoundedState::of(lua).check_depth(lua);
  return luaL_callmeta(lua, 1, "__tostring") != 0 ? 1 : call_original(lua);
}

int raw_set(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  luaL_checkany(lua, 3);
  check_writable(lua, 1);
  lua_settop(lua, 3);
  lua_rawset(lua, 1);
  return 1;
}

int raw_get(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  luaL_checkany(lua, 2);
  if (push_viewed(lua, 1)) lua_replace(lua, 1);
  lua_settop(lua, 2);
  lua_rawget(lua, 1);
  return 1;
}

/// Its upvalue is `next`. A loop over a read-only table gets a copy.
int all_pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_settop(lua, 1);
  if (push_viewed(lua, 1)) {
    lua_newtable(lua);
    lua_replace(lua, 1);
    for (lua_pushnil(lua); lua_next(lua, 2) != 0; lua_rawset(lua, 1)) {
      lua_pushvalue(lua, -2);
      lua_insert(lua, -2);
    }
  }
  lua_pushvalue(lua, kOriginal);
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

/// Its upvalue is the iterator of `ipairs`. Some builds of LuaJIT would call `__ipairs`.
int numbered_pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, kOriginal);
  lua_pushvalue(lua, 1);
  lua_pushinteger(lua, 0);
  return 3;
}

/// Options that would change the collector for later scripts do nothing.
int collect_garbage(lua_State* lua) {
  const std::string_view option = luaL_optstring(lua, 1, "collect");
  BoundedState::of(lua).check(lua);
  if (option != "stop" && option != "restart" && !option.starts_with("set"))
    return call_original(lua);
  lua_pushinteger(lua, 0);
  return 1;
}

int insert_element(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  check_writable(lua, 1);
  const int count = lua_gettop(lua);
  if (count != 2 && count != 3) raise_text(lua, "wrong number of arguments to 'insert'");
  const auto end = static_cast<int>(std::min<std::size_t>(lua_objlen(lua, 1) + 1, INT32_MAX));
  const int position = count == 2 ? end : luaL_checkint(lua, 2);
  for (int at = end; at > position; --at) {
    if (at % kMovesPerCheck == 0) BoundedState::of(lua).check(lua);
    lua_rawgeti(lua, 1, at - 1);
    lua_rawseti(lua, 1, at);
  }
  lua_rawseti(lua, 1, position);
  return 0;
}

/// As in Lua 5.1. Otherwise coroutines could resume each other without a step of Lua.
int make_coroutine(lua_State* lua) {
  if (!lua_isfunction(lua, 1) || lua_iscfunction(lua, 1) != 0)
    luaL_argerror(lua, 1, "Lua function expected");
  return call_original(lua);
}

int next_random(lua_State* lua) {
  std::uint64_t& bits = context_of<RandomState>(lua).bits;
  bits = (bits * 0x5DEECE66DU + 0xBU) & 0xFFFF'FFFF'FFFFU;
  const double fraction = static_cast<double>((bits >> 17) % INT32_MAX) / INT32_MAX;
  const int count = lua_gettop(lua);
  if (count > 2) raise_text(lua, "wrong number of arguments");
  if (count == 0) {
    lua_pushnumber(lua, fraction);
    return 1;
  }
  const double low = count == 2 ? std::trunc(luaL_checknumber(lua, 1)) : 1;
  const double high = std::trunc(luaL_checknumber(lua, count));
  if (low > high) luaL_argerror(lua, count, "interval is empty");
  lua_pushnumber(lua, std::floor(fraction * (high - low + 1)) + low);
  return 1;
}

int seed_random(lua_State* lua) {
  const auto seed = static_cast<std::uint32_t>(luaL_checkinteger(lua, 1));
  context_of<RandomState>(lua).bits = (std::uint64_t{seed} << 16) | 0x330EU;
  return 0;
}

struct Replacement {
  const char* library = nullptr;
  const char* name = nullptr;
  lua_CFunction function = nullptr;
  const char* upvalue = name;  ///< a field of the library
};

constexpr std::array kReplacements{Replacement{"_G", "pcall", protected_call},
                                   Replacement{"_G", "xpcall", protected_call_with_handler},
                                   Replacement{"_G", "tostring", to_text},
                                   Replacement{"_G", "rawset", raw_set},
                                   Replacement{"_G", "rawget", raw_get},
                                   Replacement{"_G", "pairs", all_pairs, "next"},
                                   Replacement{"_G", "collectgarbage", collect_garbage},
                                   Replacement{"table", "insert", insert_element},
                                   Replacement{"coroutine", "create", make_coroutine},
                                   Replacement{"coroutine", "wrap", make_coroutine}};

}  // namespace

void replace_base_functions(lua_State* lua, RandomState& random) {
  for (const Replacement& one : kReplacements) {
    lua_getglobal(lua, one.library);
    lua_getfield(lua, -1, one.upvalue);
    lua_pushcclosure(lua, one.function, 1);
    lua_setfield(lua, -2, one.name);
    lua_pop(lua, 1);
  }
  lua_getglobal(lua, "ipairs");
  lua_newtable(lua);
  lua_call(lua, 1, 1);
  lua_pushcclosure(lua, numbered_pairs, 1);
  lua_setglobal(lua, "ipairs");

  static constexpr std::array<luaL_Reg, 2> kRandomFunctions{
      {{"random", next_random}, {"randomseed", seed_random}}};
  lua_getglobal(lua, "math");
  set_functions(lua, kRandomFunctions, &random);
  lua_pop(lua, 1);
}

}  // namespace proa::kv::scripts
