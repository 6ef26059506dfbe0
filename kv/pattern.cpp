#include "kv/pattern.hpp"

#include <algorithm>
#include <utility>

namespace proa::kv {
namespace {

// The functions match one character and move `at` behind the part of the pattern that they used.

bool matches_set(std::string_view pattern, std::size_t& at, char c, SetEscapes escapes) {
  const auto left = [&] { return pattern.size() - at; };
  ++at;
  const bool inverted = left() > 0 && pattern[at] == '^';
  if (inverted) ++at;
  bool found = false;
  for (; left() > 0 && pattern[at] != ']'; ++at) {
    if (left() >= 2 && pattern[at] == '\\') {
      if (!found || escapes == SetEscapes::everywhere) ++at;
      found = found || pattern[at] == c;
    } else if (left() >= 3 && pattern[at + 1] == '-') {
      // Signed, as `char` is where Redis usually runs.
      auto first = static_cast<signed char>(pattern[at]);
      auto last = static_cast<signed char>(pattern[at + 2]);
      if (first > last) std::swap(first, last);
      const auto wanted = static_cast<signed char>(c);
      found = found || (first <= wanted && wanted <= last);
      at += 2;
    } else {
      found = found || pattern[at] == c;
    }
  }
  if (left() > 0) ++at;  // ]
  return found != inverted;
}

bool matches_one(std::string_view pattern, std::size_t& at, char c, SetEscapes escapes) {
  if (pattern[at] == '[') return matches_set(pattern, at, c, escapes);
  if (pattern[at] == '?') {
    ++at;
    return true;
  }
  if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
  return pattern[at++] == c;
}

}  // namespace

bool matches(std::string_view pattern, std::string_view text, std::size_t& steps_left,
             SetEscapes escapes) {
  if (text.empty()) return pattern.empty();  // as in Redis, also for stars
  std::size_t at = 0;
  std::size_t read = 0;
  // After the last star, and the text that it left. Only the last star needs to take more.
  std::size_t after_star = std::string_view::npos;
  std::size_t star_read = 0;
  while (read < text.size()) {
    const std::size_t from = at;
    const bool is_star = at < pattern.size() && pattern[at] == '*';
    const bool fits =
        !is_star && at < pattern.size() && matches_one(pattern, at, text[read], escapes);
    steps_left -= std::min(steps_left, 1 + at - from);
    if (steps_left == 0) return false;
    if (is_star) {
      after_star = ++at;
      star_read = read;
    } else if (fits) {
      ++read;
    } else if (after_star != std::string_view::npos) {
      at = after_star;
      read = ++star_read;
    } else {
      return false;
    }
  }
  steps_left -= std::min(steps_left, pattern.size() - at);
  return pattern.find_first_not_of('*', at) == std::string_view::npos;
}

}  // namespace proa::kv
