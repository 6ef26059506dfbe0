#include "kv/lua/work.hpp"

namespace proa::kv::lua {

void Work::check() {
  context_.steps = 0;
  context_.limits->check(state_);
}

void* Work::do_allocate(std::size_t bytes, std::size_t /*alignment*/) {
  void* owner = nullptr;
  const lua_Alloc reallocate = lua_getallocf(state_, &owner);
  void* const memory =
      bytes <= context_.limits->bytes_left() ? reallocate(owner, nullptr, 0, bytes) : nullptr;
  if (memory == nullptr) context_.limits->exceed_memory(state_);
  return memory;
}

void Work::do_deallocate(void* memory, std::size_t bytes, std::size_t /*alignment*/) {
  void* owner = nullptr;
  const lua_Alloc reallocate = lua_getallocf(state_, &owner);
  reallocate(owner, memory, bytes, 0);
}

void set_functions(lua_State* state, std::initializer_list<luaL_Reg> functions, int upvalues) {
  for (const luaL_Reg& function : functions) {
    for (int i = 0; i < upvalues; ++i)
      lua_pushvalue(state, -1 - upvalues);
    lua_pushcclosure(state, function.func, upvalues);
    lua_setfield(state, -2, function.name);
  }
}

}  // namespace proa::kv::lua
