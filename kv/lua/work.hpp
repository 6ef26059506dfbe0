#pragma once

#include <cstddef>
#include <initializer_list>
#include <lua.hpp>
#include <memory_resource>
#include <string_view>
#include <utility>

#include "kv/lua/libraries.hpp"

// What the functions of the libraries share. An error of Lua unwinds the stack as an exception
// does, so destructors run.

namespace proa::kv::lua {

/// Of JSON and MessagePack, whose readers and writers recurse.
inline constexpr int kDataDepthMax = 2000;

/// A buffer for a result begins with this size.
inline constexpr std::size_t kFirstBufferBytes = 255;

/// One for each Lua state: the first upvalue of every function.
struct Context {
  Limits* limits = nullptr;
  std::size_t steps = 0;  ///< since the last check
};

/// One call of a function. It counts the steps, and gives memory that counts as the script's.
class Work final : public std::pmr::memory_resource {
 public:
  /// A step takes a few nanoseconds, such as a look at one byte.
  static constexpr std::size_t kStepsPerValue = 16;

  explicit Work(lua_State* state)
      : state_(state),
        context_(*static_cast<Context*>(lua_touserdata(state, lua_upvalueindex(1)))) {}

  lua_State* state() const { return state_; }
  /// Both raise an error if the script must end.
  void count(std::size_t steps) {
    context_.steps += steps;
    if (context_.steps >= kStepsPerCheck) [[unlikely]]
      check();
  }
  void check();

 private:
  static constexpr std::size_t kStepsPerCheck = 16384;

  void* do_allocate(std::size_t bytes, std::size_t alignment) override;
  void do_deallocate(void* memory, std::size_t bytes, std::size_t alignment) override;
  bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }

  lua_State* state_;
  Context& context_;
};

/// The format is that of lua_pushfstring.
template <typename... Arguments>
[[noreturn]] void raise_error(lua_State* state, const char* format, Arguments... arguments) {
  luaL_error(state, format, arguments...);
  std::unreachable();
}

/// The string or number at `index`; anything else is a bad argument. A zero byte follows the view.
inline std::string_view string_at(lua_State* state, int index) {
  std::size_t size = 0;
  const char* const data = luaL_checklstring(state, index, &size);
  return {data, size};
}

inline void push_string(lua_State* state, std::string_view text) {
  lua_pushlstring(state, text.data(), text.size());
}

/// Sets fields of the table on top of the stack. The `upvalues` values below the table, of which
/// the first is the Context, become the upvalues of each function.
void set_functions(lua_State* state, std::initializer_list<luaL_Reg> functions, int upvalues = 1);

}  // namespace proa::kv::lua
