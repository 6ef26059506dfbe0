#pragma once

#include <cstddef>
#include <lua.hpp>
#include <span>
#include <string_view>
#include <utility>

// Short forms of Lua's C API. An error of Lua unwinds the frames of C++ as an exception does.

namespace proa::kv::scripts {

inline void push_text(lua_State* lua, std::string_view text) {
  lua_pushlstring(lua, text.empty() ? "" : text.data(), text.size());
}

/// Makes a string of a number. Empty for other types.
inline std::string_view text_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* const text = lua_tolstring(lua, index, &size);
  return text == nullptr ? std::string_view{} : std::string_view{text, size};
}

/// Pushes a field without asking a metatable, and returns its type. `table` counts from the bottom.
inline int push_field(lua_State* lua, int table, std::string_view name) {
  push_text(lua, name);
  lua_rawget(lua, table);
  return lua_type(lua, -1);
}

/// Replaces the value on top by a table that has it as its only field.
inline void wrap_in_table(lua_State* lua, const char* field) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, field);
}

/// Raises the value on top.
[[noreturn]] inline void raise_top(lua_State* lua) {
  lua_error(lua);
  std::unreachable();
}

/// Raises a string that begins with the place in the script.
[[noreturn]] inline void raise_text(lua_State* lua, std::string_view text) {
  luaL_where(lua, 1);
  push_text(lua, text);
  lua_concat(lua, 2);
  raise_top(lua);
}

/// Raises what redis.call raises. `text` begins with a word like ERR.
[[noreturn]] inline void raise_reply(lua_State* lua, std::string_view text) {
  push_text(lua, text);
  wrap_in_table(lua, "err");
  raise_top(lua);
}

/// Adds functions to the table on top. They get `context` from context_of.
inline void set_functions(lua_State* lua, std::span<const luaL_Reg> functions, void* context) {
  for (const luaL_Reg& function : functions) {
    lua_pushlightuserdata(lua, context);
    lua_pushcclosure(lua, function.func, 1);
    lua_setfield(lua, -2, function.name);
  }
}

template <class Context>
Context& context_of(lua_State* lua) {
  return *static_cast<Context*>(lua_touserdata(lua, lua_upvalueindex(1)));
}

}  // namespace proa::kv::scripts
