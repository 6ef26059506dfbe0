#pragma once

#include <optional>
#include <string>
#include <string_view>

// Scores as text. The results are the same on every processor and in every locale.

namespace proa::kv {

/// Accepts what strtod accepts, but no spaces, no NaN, and nothing beyond the range.
std::optional<double> parse_double(std::string_view text);
/// The shortest digits that give the same number, in the form of Redis.
std::string text_of_double(double value);

}  // namespace proa::kv
