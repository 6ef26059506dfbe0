#include "kv/lua/libraries.hpp"

namespace proa::kv::lua {

void open_libraries(lua_State*, Limits&) {}
void reset_libraries(lua_State*) {}

}  // namespace proa::kv::lua
