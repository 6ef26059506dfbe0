#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "proa/base/detail/ascii.hpp"

namespace proa::kv::scripts {

/// The SHA-1 of a script, in lower case.
struct ScriptName {
  std::array<char, 40> digits = {};

  /// Nothing: the length is wrong.
  static std::optional<ScriptName> of(std::string_view text) {
    ScriptName name;
    if (text.size() != name.digits.size()) return std::nullopt;
    std::ranges::transform(text, name.digits.begin(), [](char digit) { return to_lower(digit); });
    return name;
  }
  std::string_view text() const { return {digits.data(), digits.size()}; }
  friend bool operator<(const ScriptName& a, const ScriptName& b) { return a.text() < b.text(); }
};

}  // namespace proa::kv::scripts
