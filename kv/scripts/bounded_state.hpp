#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kv/commands/script_host.hpp"
#include "kv/lua/libraries.hpp"
#include "proa/base/fn.hpp"

namespace proa::kv::scripts {

struct ScriptError {
  std::string text = {};   ///< begins with a word like ERR
  std::string place = {};  ///< such as `@user_script:3`; empty if it is unknown
};

/// A state of Lua without libraries, whose time, memory and depth of calls have limits.
class BoundedState final : public lua::Limits {
 public:
  BoundedState();
  ~BoundedState() override;
  BoundedState(const BoundedState&) = delete;
  BoundedState& operator=(const BoundedState&) = delete;

  static BoundedState& of(lua_State* lua);

  /// Runs `work`, which may raise errors of Lua, on an empty stack.
  std::optional<ScriptError> run(ScriptHost& host, Fn<void(lua_State*)> work);
  /// A limit has ended a run. No script can catch that, and the state must not be used again.
  bool has_ended() const { return !end_.empty(); }
  [[noreturn]] void end(lua_State* lua, std::string reply);
  std::size_t bytes() const { return bytes_; }

  void check(lua_State* lua) override;
  /// The part of `check` that does not ask the host.
  void check_depth(lua_State* lua);
  std::size_t bytes_left() const override;
  [[noreturn]] void exceed_memory(lua_State* lua) override;

 private:
  using Allocate = void* (*)(void*, void*, std::size_t, std::size_t);

  static void* allocate(void* self, void* block, std::size_t old_size, std::size_t size);
  static int do_work(lua_State* lua);
  static int note_error(lua_State* lua);
  void set_end(std::string reply);
  void check_after(std::size_t steps);
  void after_steps(lua_State* lua);

  lua_State* lua_;
  void* heap_ = nullptr;  ///< of LuaJIT's allocator, which has addresses that LuaJIT can store
  Allocate allocate_in_heap_ = nullptr;
  std::size_t bytes_ = 0;
  std::size_t large_bytes_ = 0;    ///< in large blocks
  std::size_t collect_bytes_ = 0;  ///< beyond this, all garbage is collected at once
  std::string end_ = {};           ///< the reply

  // Of one run.
  ScriptHost* host_ = nullptr;
  Fn<void(lua_State*)>* work_ = nullptr;
  std::uintptr_t stack_start_ = 0;
  std::optional<ScriptError> error_ = {};
};

}  // namespace proa::kv::scripts
