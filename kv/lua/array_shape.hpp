#pragma once

#include <algorithm>
#include <climits>
#include <cmath>
#include <optional>

#include "kv/lua/work.hpp"

namespace proa::kv::lua {

struct ArrayShape {
  int count = 0;
  int last_index = 0;  ///< above `count` if the array has holes
};

/// Of the table on top of the stack. Nothing if a key is no positive integer.
inline std::optional<ArrayShape> array_shape(Work& work) {
  lua_State* const state = work.state();
  work.check();  // lua_next also passes empty slots, whose number is unknown
  ArrayShape shape;
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) {
    work.count(Work::kStepsPerValue);
    const double key = lua_type(state, -2) == LUA_TNUMBER ? lua_tonumber(state, -2) : 0;
    if (key < 1 || key > INT_MAX || key != std::floor(key)) {
      lua_pop(state, 2);
      return std::nullopt;
    }
    ++shape.count;
    shape.last_index = std::max(shape.last_index, static_cast<int>(key));
  }
  return shape;
}

}  // namespace proa::kv::lua
