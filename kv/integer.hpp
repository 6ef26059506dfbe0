#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace proa::kv {

inline constexpr std::size_t kIntegerBytesMax = 20;  ///< -9223372036854775808

/// The integer in `text`, by the rules of Redis: decimal, 64 bits, and no `+`, leading zeros or
/// spaces. A long text takes no longer than a short one.
inline std::optional<std::int64_t> parse_integer(std::string_view text) {
  if (text.size() > kIntegerBytesMax) return std::nullopt;
  const bool is_negative = text.starts_with('-');
  const std::string_view digits = text.substr(is_negative ? 1 : 0);
  if (digits.empty() || digits.size() >= kIntegerBytesMax) return std::nullopt;
  if (digits.front() == '0' && text.size() > 1) return std::nullopt;  // 007, -0
  std::uint64_t value = 0;                                            // 19 digits fit
  for (const char digit : digits) {
    if (digit < '0' || digit > '9') return std::nullopt;
    value = value * 10 + static_cast<std::uint64_t>(digit - '0');
  }
  if (value > std::uint64_t{INT64_MAX} + (is_negative ? 1 : 0)) return std::nullopt;
  return static_cast<std::int64_t>(is_negative ? 0 - value : value);
}

/// Nothing if the sum overflows.
std::optional<std::int64_t> add(std::int64_t a, std::int64_t b);

}  // namespace proa::kv
