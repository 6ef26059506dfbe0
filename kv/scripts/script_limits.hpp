#pragma once

#include <cstddef>
#include <cstdint>

#include "kv/limits.hpp"

// Only the leader applies these limits, so they belong to no level.

namespace proa::kv::scripts {

/// All memory of Lua while a script runs.
inline constexpr std::size_t kLuaBytesMax = std::size_t{256} << 20;
/// If compiled code, variables of libraries and garbage need more after a script, all is freed.
inline constexpr std::size_t kKeptBytesMax = std::size_t{32} << 20;
/// Of the thread's stack, for calls that pass through functions in C.
inline constexpr std::size_t kStackBytesMax = std::size_t{1} << 20;

inline constexpr std::size_t kReplyBytesMax = kValueBytesMax + 1024;
inline constexpr std::size_t kReplyDepthMax = 1000;
inline constexpr std::size_t kErrorBytesMax = std::size_t{1} << 20;  ///< the rest is cut off
/// Of the names and descriptions of a library's functions.
inline constexpr std::size_t kRegisteredBytesMax = std::size_t{16} << 20;

// Of the scripts that EVAL has stored. The newest one always stays.
inline constexpr std::int64_t kEvalScriptsMax = 10'000;
inline constexpr std::int64_t kEvalScriptBytesMax = std::int64_t{32} << 20;

}  // namespace proa::kv::scripts
