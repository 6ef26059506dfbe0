#pragma once

#include <cstdint>
#include <string_view>

namespace proa::kv {

inline constexpr std::int64_t kKeySlots = 16384;

/// The hash slot of Redis Cluster. If the key has a text between its first { and the next }, only
/// that text counts.
std::int64_t slot_of_key(std::string_view key);

}  // namespace proa::kv
