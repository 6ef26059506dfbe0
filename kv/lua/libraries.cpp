#include "kv/lua/libraries.hpp"

#include <new>

#include "kv/lua/functions.hpp"
#include "kv/lua/work.hpp"

namespace proa::kv::lua {
namespace {

void open_library(lua_State* state, const char* name, void (*fill)(lua_State*)) {
  lua_getglobal(state, name);
  if (lua_isnil(state, -1)) {
    lua_pop(state, 1);
    lua_newtable(state);
  }
  fill(state);
  lua_setglobal(state, name);
}

}  // namespace

void open_libraries(lua_State* state, Limits& limits) {
  new (lua_newuserdata(state, sizeof(Context))) Context{.limits = &limits};
  open_library(state, "cjson", fill_cjson);
  open_library(state, "cmsgpack", fill_cmsgpack);
  open_library(state, "struct", fill_struct);
  open_library(state, "string", fill_string);
  open_library(state, "table", fill_table);
  lua_pop(state, 1);
}

void reset_libraries(lua_State* state) { reset_cjson(state); }

}  // namespace proa::kv::lua
