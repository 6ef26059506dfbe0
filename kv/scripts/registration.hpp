#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "kv/scripts/library.hpp"

struct lua_State;

namespace proa::kv::scripts {

/// What the code of a library has passed to redis.register_function.
struct Registration {
  std::string_view library = {};
  int callbacks = 0;  ///< in Lua's registry: a table of them, by their names in lower case
  std::vector<Function> functions = {};
  std::size_t bytes = 0;

  /// Takes the arguments from the stack, or raises an error.
  void add(lua_State* lua);
};

}  // namespace proa::kv::scripts
