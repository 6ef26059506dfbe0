#include "kv/decimal.hpp"

#include <algorithm>
#include <boost/multiprecision/cpp_int.hpp>
#include <charconv>
#include <optional>

#include "proa/base/detail/ascii.hpp"

namespace proa::kv {
namespace {

using Integer = boost::multiprecision::cpp_int;

// The `long double` of x86.
constexpr int kMantissaBits = 64;
constexpr int kSmallestPower = -16445;  ///< of 2: the smallest positive number
constexpr int kInfinitePower = 16384;   ///< of 2: the smallest number that is too large
constexpr int kGuardBits = 2;
constexpr std::size_t kDecimalBytesMax = 5119;  ///< the limit of Redis
constexpr unsigned kDecimals = 17;
/// Beyond these the value is infinite or rounds to zero, whatever its digits.
constexpr int kDecimalExponentMax = 5000;
constexpr int kExponentMax = 1'000'000;

/// mantissa * 2^power
struct Number {
  Integer mantissa = 0;
  int power = 0;
};

int bits_of(const Integer& value) { return value == 0 ? 0 : static_cast<int>(msb(abs(value))) + 1; }

bool is_finite(const Number& number) {
  return number.mantissa == 0 || bits_of(number.mantissa) + number.power <= kInfinitePower;
}

/// The number in units of 2^power. It is rounded half to even, as the processor and printf do.
Integer in_units(const Number& number, int power) {
  Integer units = abs(number.mantissa);
  if (power <= number.power) {
    units <<= static_cast<unsigned>(number.power - power);
  } else if (units != 0) {
    const auto dropped = static_cast<unsigned>(power - number.power);
    const bool has_half = bit_test(units, dropped - 1);
    const bool has_more = lsb(units) < dropped - 1;
    units >>= dropped;
    if (has_half && (has_more || bit_test(units, 0))) ++units;
  }
  return number.mantissa < 0 ? Integer{-units} : units;
}

Number rounded(const Number& exact) {
  const int power = std::max(exact.power + bits_of(exact.mantissa) - kMantissaBits, kSmallestPower);
  return {.mantissa = in_units(exact, power), .power = power};
}

/// Exact enough to be rounded.
Number divided(const Integer& dividend, const Integer& divisor) {
  const int shift = std::max(kMantissaBits + kGuardBits + bits_of(divisor) - bits_of(dividend), 0);
  Number quotient{.power = -shift};
  Integer rest;
  divide_qr(Integer{dividend << static_cast<unsigned>(shift)}, divisor, quotient.mantissa, rest);
  if (rest != 0) quotient.mantissa |= 1;  // decides between half and more than half
  return quotient;
}

int digit_of(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const char lower = to_lower(c);
  return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : 16;
}

/// Digits with at most one point; removes them from `text`.
struct Digits {
  std::string all = {};
  int after_point = 0;
};
std::optional<Digits> take_digits(std::string_view& text, int base) {
  Digits digits;
  bool has_point = false;
  std::size_t at = 0;
  for (; at < text.size(); ++at) {
    if (text[at] == '.' && !has_point) {
      has_point = true;
    } else if (digit_of(text[at]) < base) {
      digits.all += text[at];
      digits.after_point += has_point ? 1 : 0;
    } else {
      break;
    }
  }
  text.remove_prefix(at);
  if (digits.all.empty()) return std::nullopt;
  return digits;
}

/// The whole rest of the text: nothing, or an exponent after `mark`.
std::optional<int> exponent_of(std::string_view text, char mark) {
  if (text.empty()) return 0;
  if (to_lower(text.front()) != mark) return std::nullopt;
  text.remove_prefix(1);
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  const bool plain =
      !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
  if (!plain) return std::nullopt;
  int exponent = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), exponent);
  if (parsed.ec != std::errc{} || exponent > kExponentMax) exponent = kExponentMax;
  return negative ? -exponent : exponent;
}

std::optional<Number> parse_decimal(std::string_view text) {
  const auto digits = take_digits(text, 10);
  const auto exponent = exponent_of(text, 'e');
  if (!digits || !exponent) return std::nullopt;
  const std::size_t first = digits->all.find_first_not_of('0');
  if (first == std::string::npos) return Number{};
  const std::string significant = digits->all.substr(first);
  const int power = *exponent - digits->after_point;
  const int magnitude = power + static_cast<int>(significant.size());
  if (magnitude > kDecimalExponentMax || magnitude < -kDecimalExponentMax) return std::nullopt;
  const Integer mantissa{significant};
  const Integer scale = pow(Integer{10}, static_cast<unsigned>(std::abs(power)));
  return power < 0 ? divided(mantissa, scale) : Number{.mantissa = mantissa * scale};
}

std::optional<Number> parse_hexadecimal(std::string_view text) {
  const auto digits = take_digits(text, 16);
  const auto exponent = exponent_of(text, 'p');
  if (!digits || !exponent) return std::nullopt;
  Integer mantissa{"0x" + digits->all};
  if (mantissa == 0) return Number{};
  return Number{.mantissa = std::move(mantissa), .power = *exponent - 4 * digits->after_point};
}

/// The result is not finite only for the words `inf` and `infinity`.
std::optional<Number> parse(std::string_view text) {
  if (text.empty() || text.size() > kDecimalBytesMax) return std::nullopt;
  const bool negative = text.front() == '-';
  if (negative || text.front() == '+') text.remove_prefix(1);
  if (equal_ignoring_case(text, "inf") || equal_ignoring_case(text, "infinity"))
    return Number{.mantissa = 1, .power = kInfinitePower};
  const bool hexadecimal = text.size() > 2 && text[0] == '0' && to_lower(text[1]) == 'x';
  auto exact = hexadecimal ? parse_hexadecimal(text.substr(2)) : parse_decimal(text);
  if (!exact || exact->mantissa == 0) return exact;
  Number number = rounded(*exact);
  if (number.mantissa == 0 || !is_finite(number)) return std::nullopt;
  if (negative) number.mantissa = -number.mantissa;
  return number;
}

std::string number_text(const Number& number) {
  const Integer scaled = in_units(
      {.mantissa = abs(number.mantissa) * pow(Integer{10}, kDecimals), .power = number.power}, 0);
  if (scaled == 0) return "0";

  std::string text = scaled.str();
  if (text.size() <= kDecimals) text.insert(0, kDecimals + 1 - text.size(), '0');
  text.insert(text.size() - kDecimals, 1, '.');
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return number.mantissa < 0 ? '-' + text : text;
}

}  // namespace

std::variant<std::string, DecimalError> add_decimals(std::string_view a, std::string_view b) {
  const auto first = parse(a);
  const auto second = first ? parse(b) : std::nullopt;
  if (!second) return DecimalError::not_a_number;
  if (!is_finite(*first) || !is_finite(*second)) return DecimalError::not_finite;
  const int power = std::min(first->power, second->power);
  const Number sum =
      rounded({.mantissa = in_units(*first, power) + in_units(*second, power), .power = power});
  if (!is_finite(sum)) return DecimalError::not_finite;
  return number_text(sum);
}

}  // namespace proa::kv
