#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace proa::kv {

/// Where `\` is an escape within `[...]`.
enum class SetEscapes : std::uint8_t {
  everywhere,  ///< as in Redis
  /// Only before the member that matches. Commands in the log pay for the steps of this rule; with
  /// another one, a stored transaction could refuse other writes than it did.
  before_a_match,
};

/// Whether the text matches a pattern of Redis: `*`, `?`, `[abc]`, `[^a-z]`, and `\` before a
/// character that stands for itself. Takes up to pattern.size() * text.size() steps and subtracts
/// them from `steps_left`. If none are left, the answer is false and unknown.
bool matches(std::string_view pattern, std::string_view text, std::size_t& steps_left,
             SetEscapes escapes = SetEscapes::everywhere);
inline bool matches(std::string_view pattern, std::string_view text) {
  std::size_t steps = SIZE_MAX;
  return matches(pattern, text, steps);
}

}  // namespace proa::kv
