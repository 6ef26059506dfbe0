#include "kv/scripts/registration.hpp"

#include <string>
#include <utility>

#include "kv/scripts/script_limits.hpp"
#include "kv/scripts/stack.hpp"
#include "proa/base/detail/ascii.hpp"

namespace proa::kv::scripts {
namespace {

// Both forms of the call leave the stack like this.
constexpr int kNameAt = 1;
constexpr int kCallbackAt = 2;

[[noreturn]] void refuse_argument(lua_State* lua, std::string_view which, std::string_view must) {
  raise_reply(lua, "ERR " + std::string{which} + " redis.register_function " + std::string{must});
}

void read_flags(lua_State* lua, ScriptFlags& flags) {
  if (!lua_istable(lua, -1))
    refuse_argument(lua, "flags argument to", "must be a table representing function flags");
  for (int at = 1;; ++at) {
    lua_rawgeti(lua, -1, at);
    if (lua_isnil(lua, -1)) return lua_pop(lua, 1);
    if (!flags.add(to_lower(text_at(lua, -1)))) raise_reply(lua, "ERR unknown flag given");
    lua_pop(lua, 1);
  }
}

/// A key and its value are on top.
void read_named_argument(lua_State* lua, Function& function) {
  if (lua_type(lua, -2) != LUA_TSTRING)
    refuse_argument(lua, "named argument key given to", "is not a string");
  const std::string_view key = text_at(lua, -2);
  const auto require = [&](bool has_type, std::string_view must) {
    if (!has_type) refuse_argument(lua, to_lower(key) + " argument given to", must);
  };
  if (equal_ignoring_case(key, "function_name")) {
    require(lua_isstring(lua, -1) != 0, "must be a string");
    return lua_replace(lua, kNameAt);
  }
  if (equal_ignoring_case(key, "callback")) {
    require(lua_isfunction(lua, -1), "must be a function");
    return lua_replace(lua, kCallbackAt);
  }
  if (equal_ignoring_case(key, "description")) {
    require(lua_isstring(lua, -1) != 0, "must be a string");
    function.description = text_at(lua, -1).substr(0, kRegisteredBytesMax);
  } else if (equal_ignoring_case(key, "flags")) {
    read_flags(lua, function.flags);
  } else {
    raise_reply(lua, "ERR unknown argument given to redis.register_function");
  }
  lua_pop(lua, 1);
}

void read_named_arguments(lua_State* lua, Function& function) {
  if (!lua_istable(lua, 1)) {
    refuse_argument(lua, "calling",
                    "with a single argument is only applicable to Lua table (representing named "
                    "arguments).");
  }
  lua_settop(lua, kCallbackAt + 1);
  lua_pushvalue(lua, 1);
  lua_remove(lua, 1);
  for (lua_pushnil(lua); lua_next(lua, kCallbackAt + 1) != 0;)
    read_named_argument(lua, function);
  if (lua_isnil(lua, kNameAt))
    raise_reply(lua, "ERR redis.register_function must get a function name argument");
  if (lua_isnil(lua, kCallbackAt))
    raise_reply(lua, "ERR redis.register_function must get a callback argument");
}

}  // namespace

void Registration::add(lua_State* lua) {
  Function function{.library = std::string{library}};
  if (lua_gettop(lua) == 1) {
    read_named_arguments(lua, function);
  } else if (lua_gettop(lua) != 2) {
    raise_reply(lua, "ERR wrong number of arguments to redis.register_function");
  }
  if (lua_isstring(lua, kNameAt) == 0)
    refuse_argument(lua, "first argument to", "must be a string");
  if (!lua_isfunction(lua, kCallbackAt))
    refuse_argument(lua, "second argument to", "must be a function");
  function.name = text_at(lua, kNameAt).substr(0, kRegisteredBytesMax);
  bytes += function.bytes();
  if (bytes > kRegisteredBytesMax) {
    raise_reply(lua, "ERR the names and descriptions of a library's functions may have " +
                         std::to_string(kRegisteredBytesMax >> 20) + " MiB");
  }
  if (const Result<void> valid = check_name(function.name); !valid)
    raise_reply(lua, valid.error().detail);

  const std::string key = to_lower(function.name);
  lua_rawgeti(lua, LUA_REGISTRYINDEX, callbacks);
  if (push_field(lua, lua_gettop(lua), key) != LUA_TNIL)
    raise_reply(lua, "ERR Function already exists in the library");
  lua_pushvalue(lua, kCallbackAt);
  lua_setfield(lua, -3, key.c_str());
  functions.push_back(std::move(function));
}

}  // namespace proa::kv::scripts
