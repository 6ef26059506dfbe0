#include "kv/scripts/compiler.hpp"

#include <array>
#include <string>

#include "kv/limits.hpp"
#include "kv/scripts/bounded_state.hpp"
#include "kv/scripts/dialect.hpp"
#include "kv/scripts/stack.hpp"

namespace proa::kv::scripts {
namespace {

constexpr std::size_t kSourceBytesPerCheck = 4096;

const char* read_source(lua_State* lua, void* source, std::size_t* size) {
  BoundedState::of(lua).check(lua);
  std::string_view& rest = *static_cast<std::string_view*>(source);
  const std::string_view piece = rest.substr(0, kSourceBytesPerCheck);
  rest.remove_prefix(piece.size());
  *size = piece.size();
  return piece.data();
}

int return_compiled(lua_State* lua, std::string_view source, const char* name) {
  if (push_compiled(lua, source, name)) return 1;
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

int load_string(lua_State* lua) {
  const char* const source = luaL_checkstring(lua, 1);
  return return_compiled(lua, text_at(lua, 1), luaL_optstring(lua, 2, source));
}

int load_pieces(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  const char* const name = luaL_optstring(lua, 2, "=(load)");
  luaL_Buffer source;
  luaL_buffinit(lua, &source);
  for (;;) {
    BoundedState::of(lua).check(lua);
    lua_pushvalue(lua, 1);
    lua_call(lua, 0, 1);
    if (text_at(lua, -1).empty()) break;
    luaL_addvalue(&source);
  }
  lua_pop(lua, 1);
  luaL_pushresult(&source);
  return return_compiled(lua, text_at(lua, -1), name);
}

int pack_arguments(lua_State* lua) {
  const int count = lua_gettop(lua);
  lua_createtable(lua, count, 1);
  lua_insert(lua, 1);
  for (int at = count; at > 0; --at)
    lua_rawseti(lua, 1, at);
  lua_pushinteger(lua, count);
  lua_setfield(lua, 1, "n");
  return 1;
}

}  // namespace

bool push_compiled(lua_State* lua, std::string_view source, const char* name) {
  if (source.size() > kValueBytesMax) {
    push_text(lua, "the source is longer than " + std::to_string(kValueBytesMax >> 20) + " MiB");
    return false;
  }
  const Result<std::string> translated =
      translate(source, [lua] { BoundedState::of(lua).check(lua); });
  if (!translated) {
    const std::string_view shown = *name == '@' || *name == '=' ? name + 1 : "[string]";
    push_text(lua, std::string{shown.substr(0, LUA_IDSIZE)} + ":" + translated.error().detail);
    return false;
  }
  std::string_view rest = *translated;
  const int status = lua_load(lua, read_source, &rest, name);
  BoundedState::of(lua).check(lua);  // lua_load has caught the errors of limits too
  return status == 0;
}

void add_compiler_functions(lua_State* lua) {
  static constexpr std::array<luaL_Reg, 3> kFunctions{
      {{"load", load_pieces}, {"loadstring", load_string}, {kArgumentsFunction, pack_arguments}}};
  set_functions(lua, kFunctions, nullptr);
}

}  // namespace proa::kv::scripts
