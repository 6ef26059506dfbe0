#include "kv/floating.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>

namespace proa::kv {
namespace {

/// Up to here Redis prints all digits of a whole number.
constexpr double kWholeNumberMax = 0x1p62;

/// The number is `digits` with the point after the first one, times ten to the `exponent`.
std::string with_point(std::string digits, int exponent) {
  const auto count = static_cast<int>(digits.size());
  const int zeros = exponent + 1 - count;  // negative: so many decimals
  if (zeros >= 0 && zeros <= 7) return digits.append(static_cast<std::size_t>(zeros), '0');
  if (zeros < 0 && (zeros > -7 || std::abs(exponent) < 4)) {
    if (exponent >= 0) return digits.insert(static_cast<std::size_t>(exponent) + 1, ".");
    return "0." + std::string(static_cast<std::size_t>(-exponent) - 1, '0') + digits;
  }
  if (count > 1) digits.insert(1, ".");
  return digits + (exponent < 0 ? "e" : "e+") + std::to_string(exponent);
}

}  // namespace

std::optional<double> parse_double(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative || text.starts_with('+')) text.remove_prefix(1);
  const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
  if (is_hex) text.remove_prefix(2);
  if (text.starts_with('-') || (is_hex && text.find_first_of("nN") != std::string_view::npos))
    return std::nullopt;
  double value = 0;
  const auto [end, error] =
      std::from_chars(text.begin(), text.end(), value,
                      is_hex ? std::chars_format::hex : std::chars_format::general);
  if (error != std::errc{} || end != text.end() || std::isnan(value)) return std::nullopt;
  return is_negative ? -value : value;
}

std::string text_of_double(double value) {
  if (std::isnan(value)) return "nan";
  if (std::signbit(value)) return "-" + text_of_double(-value);
  if (std::isinf(value)) return "inf";
  if (value <= kWholeNumberMax && value == std::floor(value))
    return std::to_string(static_cast<std::int64_t>(value));
  std::array<char, 32> buffer = {};
  const char* const end =
      std::to_chars(buffer.begin(), buffer.end(), value, std::chars_format::scientific).ptr;
  const std::string_view text{buffer.data(), end};
  const std::size_t e = text.find('e');
  std::string digits{text.substr(0, e)};
  std::erase(digits, '.');
  int exponent = 0;
  for (const char digit : text.substr(e + 2))
    exponent = exponent * 10 + (digit - '0');
  return with_point(std::move(digits), text[e + 1] == '-' ? -exponent : exponent);
}

}  // namespace proa::kv
