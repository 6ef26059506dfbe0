#pragma once

#include "kv/scripts/base_functions.hpp"

namespace proa::kv::scripts {

/// Opens the libraries that scripts may use, and makes them and the globals read-only. It replaces
/// the table `redis` on top by the real table of the globals. The state is a BoundedState.
void open_sandbox(lua_State* lua, RandomState& random);

}  // namespace proa::kv::scripts
