#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace proa::kv {

inline std::string_view without_leading_space(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t\n\v\f\r"), text.size()));
}

/// A cursor, or a part of a stream's id. Redis accepts spaces, a plus sign and zeros before these.
inline std::optional<std::uint64_t> parse_unsigned(std::string_view text) {
  text = without_leading_space(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

struct IndexRange {
  std::uint64_t first = 0;
  std::uint64_t count = 0;

  /// Among `size` elements. Negative indexes count from the end. Both belong to the range.
  static IndexRange of(std::uint64_t size, std::int64_t start, std::int64_t stop) {
    const auto end = static_cast<std::int64_t>(size);
    const std::int64_t from = start < 0 ? std::max<std::int64_t>(start + end, 0) : start;
    const std::int64_t to = stop < 0 ? stop + end : std::min(stop, end - 1);
    if (from > to) return {};
    return {static_cast<std::uint64_t>(from), static_cast<std::uint64_t>(to - from + 1)};
  }
};

}  // namespace proa::kv
