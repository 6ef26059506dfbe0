#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "kv/integer.hpp"

// Reads definitions that consist of words, with a space between two of them.

namespace proa::kv::scripts {

inline std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(text.size(), word.size() + 1));
  return word;
}

inline std::int64_t take_number(std::string_view& text) {
  return parse_integer(take_word(text)).value_or(0);
}

}  // namespace proa::kv::scripts
