#pragma once

#include <string_view>

namespace proa::kv {

/// The version of Redis whose commands exist. Programs choose their commands by it.
inline constexpr std::string_view kRedisVersion = "8.8.0";
inline constexpr int kRedisVersionNumber = 0x080800;

}  // namespace proa::kv
