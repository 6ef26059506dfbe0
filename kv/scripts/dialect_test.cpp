#include "kv/scripts/dialect.hpp"

#include <gtest/gtest.h>

#include <array>
#include <lua.hpp>
#include <memory>
#include <string>

#include "proa/base/random.hpp"

namespace proa::kv::scripts {
namespace {

Result<std::string> translated(std::string_view source) {
  return translate(source, [] {});
}

class BareLuaJit {
 public:
  BareLuaJit() {
    lua_newtable(lua_.get());
    lua_pushvalue(lua_.get(), 1);
    lua_setfield(lua_.get(), LUA_REGISTRYINDEX, "_LOADED");
  }

  /// LuaJIT opens its FFI when it reads such a literal, also if an error follows.
  bool has_ffi_after(const std::string& source) {
    lua_settop(lua_.get(), 1);
    luaL_loadbuffer(lua_.get(), source.data(), source.size(), "");
    lua_getfield(lua_.get(), 1, "ffi");
    return !lua_isnil(lua_.get(), -1);
  }

 private:
  std::unique_ptr<lua_State, void (*)(lua_State*)> lua_{luaL_newstate(), lua_close};
};

TEST(Dialect, LuaJitFindsNoLiteralOfItsFfiInATranslation) {
  constexpr auto kPieces = std::to_array<std::string_view>(
      {"1LL", "1i", "0x",  "1",   "e",  "p", "+", "-",  ".",  "..",   "i",
       ",",   ",",  " ",   "\n",  "\r", "'", "'", "\"", "\\", "z",    "--",
       "[[",  "]]", "[=[", "]=]", "[",  "]", "=", "#",  "a",  "\xC3", std::string_view{"\0", 1}});
  Random random{105};
  ASSERT_TRUE(BareLuaJit{}.has_ffi_after("return 1i ("));
  BareLuaJit lua;
  for (int round = 0; round < 30'000; ++round) {
    std::string source = random.percent(90) ? "return " : "";
    for (std::uint64_t left = random.between(1, 8); left > 0; --left)
      source += kPieces[random.below(kPieces.size())];
    ASSERT_FALSE(lua.has_ffi_after(translated(source).value_or(""))) << source;
  }
}

TEST(Dialect, OnlyScriptsThatNameArgPayForIt) {
  const std::string source = "local function f(...) return args, 'arg' end -- arg";
  EXPECT_EQ(translated(source).value(), " " + source);
}

TEST(Dialect, AMalformedNumberHasItsLine) {
  EXPECT_EQ(translated("\n\nreturn 0b1").error().detail, "3: malformed number near '0b1'");
}

}  // namespace
}  // namespace proa::kv::scripts
