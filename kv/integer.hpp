#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace proa::kv {

inline constexpr std::size_t kIntegerBytesMax = 20;  ///< -9223372036854775808

/// The integer in `text`, by the rules of Redis: decimal, 64 bits, and no `+`, leading zeros or
/// spaces. A long text takes no longer than a short one.
std::optional<std::int64_t> parse_integer(std::string_view text);

/// Nothing if the sum overflows.
std::optional<std::int64_t> add(std::int64_t a, std::int64_t b);

}  // namespace proa::kv
