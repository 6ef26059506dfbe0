#include "kv/scripts/sandbox.hpp"

#include <algorithm>
#include <array>
#include <ranges>
#include <string>

#include "kv/lua/libraries.hpp"
#include "kv/scripts/bounded_state.hpp"
#include "kv/scripts/compiler.hpp"
#include "kv/scripts/read_only.hpp"
#include "kv/scripts/stack.hpp"

namespace proa::kv::scripts {
namespace {

struct Offered {
  const char* library = nullptr;
  std::string_view names = {};
};

/// What is not named here is removed, so a newer LuaJIT adds nothing.
constexpr std::array kOffered{
    Offered{"_G",
            "_G _VERSION assert bit collectgarbage coroutine error gcinfo getmetatable ipairs math "
            "next os pairs pcall rawequal rawget rawset select setmetatable string table tonumber "
            "tostring type unpack xpcall"},
    Offered{"bit", "arshift band bnot bor bswap bxor lshift rol ror rshift tobit tohex"},
    Offered{"coroutine", "create resume running status wrap yield"},
    Offered{"math",
            "abs acos asin atan atan2 ceil cos cosh deg exp floor fmod frexp huge ldexp log log10 "
            "max min modf pi pow rad sin sinh sqrt tan tanh"},
    Offered{"os", "clock"},
    Offered{"string", "byte char find format gmatch gsub len lower match rep reverse sub upper"},
    Offered{"table", "concat foreach foreachi getn insert maxn remove sort"}};

void remove_other_names(lua_State* lua, const Offered& offered) {
  lua_getglobal(lua, offered.library);
  const int table = lua_gettop(lua);
  for (lua_pushnil(lua); lua_next(lua, table) != 0; lua_pop(lua, 1)) {
    const std::string_view name = text_at(lua, -2);
    const auto is_name = [&](const auto& word) { return std::string_view{word} == name; };
    if (std::ranges::any_of(std::views::split(offered.names, ' '), is_name)) continue;
    lua_pushvalue(lua, -2);
    lua_pushnil(lua);
    lua_rawset(lua, table);
  }
  lua_pop(lua, 1);
}

/// getmetatable('') then gives a read-only copy.
void hide_metatable_of_strings(lua_State* lua) {
  push_text(lua, "");
  lua_getmetatable(lua, -1);
  lua_getglobal(lua, "string");
  wrap_in_table(lua, "__index");
  make_read_only(lua);
  lua_setfield(lua, -2, "__metatable");
  lua_pop(lua, 2);
}

int refuse_unknown_global(lua_State* lua) {
  raise_text(lua, "Script attempted to access nonexistent global variable '" +
                      std::string{text_at(lua, 2).substr(0, LUAL_BUFFERSIZE)} + "'");
}

/// Leaves the real table on top.
void make_globals_read_only(lua_State* lua) {
  lua_pushnil(lua);
  lua_setglobal(lua, "_G");
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  const int globals = lua_gettop(lua);
  lua_pushvalue(lua, globals);
  make_read_only(lua);
  lua_pushvalue(lua, -1);
  lua_setfield(lua, globals, "_G");
  lua_replace(lua, LUA_GLOBALSINDEX);
  lua_getfield(lua, globals, "redis");
  lua_setfield(lua, globals, "server");
  lua_pushcfunction(lua, refuse_unknown_global);
  wrap_in_table(lua, "__index");
  lua_setmetatable(lua, globals);
}

}  // namespace

void open_sandbox(lua_State* lua, RandomState& random) {
  for (const lua_CFunction open :
       {luaopen_base, luaopen_table, luaopen_string, luaopen_math, luaopen_os, luaopen_bit}) {
    lua_pushcfunction(lua, open);
    lua_call(lua, 0, 0);
  }
  for (const Offered& offered : kOffered)
    remove_other_names(lua, offered);
  lua_setglobal(lua, "redis");
  lua::open_libraries(lua, BoundedState::of(lua));
  replace_base_functions(lua, random);
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  add_compiler_functions(lua);
  lua_pop(lua, 1);
  lua_getglobal(lua, "math");
  lua_getfield(lua, -1, "fmod");
  lua_setfield(lua, -2, "mod");
  lua_pop(lua, 1);
  hide_metatable_of_strings(lua);
  make_globals_read_only(lua);
}

}  // namespace proa::kv::scripts
