#pragma once

#include <string>
#include <string_view>

#include "proa/base/fn.hpp"
#include "proa/base/result.hpp"

namespace proa::kv::scripts {

/// The global function that makes the table `arg` of a function with `...`.
inline constexpr const char* kArgumentsFunction = "__arguments";

/// Source of Lua 5.1 as source of LuaJIT with the same meaning and the same lines. LuaJIT never
/// takes it for bytecode, and finds no literal of its FFI in it. An error begins with the line.
/// It calls `check_limits` after some thousand tokens.
Result<std::string> translate(std::string_view source, Fn<void()> check_limits);

}  // namespace proa::kv::scripts
