#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

namespace proa::server {

/// Redis's error for an invalid client name. std::nullopt: it is valid.
inline std::optional<std::string> client_name_error(std::string_view name) {
  constexpr std::size_t kBytesMax = 1024;
  const bool plain = std::ranges::all_of(name, [](char c) { return c >= '!' && c <= '~'; });
  if (plain && name.size() <= kBytesMax) return std::nullopt;
  return "ERR Client names cannot contain spaces, newlines or special characters.";
}

}  // namespace proa::server
