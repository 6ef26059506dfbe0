#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "kv/lua/libraries.hpp"
#include "kv/lua/work.hpp"
#include "proa/base/assert.hpp"

namespace proa::kv::lua {

/// A Lua state with the libraries, for tests and the fuzzer. Its time is the number of checks and
/// hooks. The global `luajit` holds the replaced functions of `string`.
class TestLua final : public Limits {
 public:
  std::size_t checks_max = 1'000'000;  ///< for each run
  std::size_t bytes_max = std::size_t{64} << 20;

  TestLua() : state_(lua_newstate(reallocate, this)) {
    PROA_ASSERT(state_ != nullptr);
    luaL_openlibs(state_);
    PROA_ASSERT(luaL_dostring(state_, kPrelude) == 0);
    open_libraries(state_, *this);
    PROA_ASSERT(lua_gettop(state_) == 0);
    lua_sethook(state_, hook, LUA_MASKCOUNT, 1000);
  }
  ~TestLua() override {
    lua_close(state_);
    PROA_ASSERT(bytes_ == 0);
  }
  TestLua(const TestLua&) = delete;
  TestLua& operator=(const TestLua&) = delete;

  /// Runs a list of expressions, or else statements, in which `...` is `argument`. Gives the
  /// results with ` | ` between them, or the error without its place. `<0a>` is a byte.
  std::string operator()(const std::string& code, std::string_view argument = "") {
    checks_ = 0;
    stack_start_ = stack_place();
    lua_settop(state_, 0);
    reset_libraries(state_);
    lua_gc(state_, LUA_GCCOLLECT, 0);
    lua_getglobal(state_, "shown");
    // No tail call, which would drop the name of the function from errors.
    if (!load("return pass(" + code + ")") && !load(code)) return "syntax error";
    push_string(state_, argument);
    if (lua_pcall(state_, 1, LUA_MULTRET, 0) != 0) {
      std::string_view error = string_at(state_, -1);
      if (error.starts_with("test:")) error.remove_prefix(error.find(' ') + 1);
      return "error: " + std::string(error);
    }
    checks_ = 0;
    PROA_ASSERT(lua_pcall(state_, lua_gettop(state_) - 1, 1, 0) == 0);
    return std::string(string_at(state_, -1));
  }

  void check(lua_State* state) override {
    if (++checks_ > checks_max) raise_error(state, "out of time");
    if (stack_start_ - stack_place() > kStackBytesMax) raise_error(state, "C stack overflow");
  }
  std::size_t bytes_left() const override { return bytes_ < bytes_max ? bytes_max - bytes_ : 0; }
  [[noreturn]] void exceed_memory(lua_State* state) override {
    raise_error(state, "not enough memory");
  }

 private:
  static constexpr std::intptr_t kStackBytesMax = 1 << 20;
  static constexpr const char* kPrelude = R"lua(
    jit.off()
    luajit = {find = string.find, match = string.match, gmatch = string.gmatch, gsub = string.gsub}
    local sort = table.sort
    function pass(...) return ... end
    local function show(value, is_element)
      local kind = type(value)
      if kind == 'string' then
        value = luajit.gsub(value, '[^ -~]', function(c) return ('<%02x>'):format(c:byte()) end)
        return is_element and "'" .. value .. "'" or value
      end
      if kind == 'number' then return ('%.17g'):format(value) end
      if kind == 'userdata' then return 'null' end
      if kind ~= 'table' then return tostring(value) end
      local listed, named = {}, {}
      for index, element in ipairs(value) do listed[index] = show(element, true) end
      for key, element in pairs(value) do
        if not listed[key] then named[#named + 1] = show(key) .. '=' .. show(element, true) end
      end
      sort(named)
      for _, field in ipairs(named) do listed[#listed + 1] = field end
      return '{' .. table.concat(listed, ',') .. '}'
    end
    function shown(...)
      local all = {...}
      for index = 1, select('#', ...) do all[index] = show(all[index]) end
      return table.concat(all, ' | ')
    end)lua";

  static std::intptr_t stack_place() {
    return reinterpret_cast<std::intptr_t>(__builtin_frame_address(0));
  }

  bool load(const std::string& code) {
    if (luaL_loadbuffer(state_, code.data(), code.size(), "=test") == 0) return true;
    lua_pop(state_, 1);
    return false;
  }

  static void hook(lua_State* state, lua_Debug* /*event*/) {
    void* self = nullptr;
    lua_getallocf(state, &self);
    static_cast<TestLua*>(self)->check(state);
  }

  static void* reallocate(void* owner, void* memory, std::size_t old_size, std::size_t size) {
    auto& self = *static_cast<TestLua*>(owner);
    if (size > old_size && size - old_size > self.bytes_left()) return nullptr;
    self.bytes_ += size - old_size;
    if (size > 0) return std::realloc(memory, size);
    std::free(memory);
    return nullptr;
  }

  std::intptr_t stack_start_ = 0;
  std::size_t checks_ = 0;
  std::size_t bytes_ = 0;
  lua_State* state_;
};

}  // namespace proa::kv::lua
