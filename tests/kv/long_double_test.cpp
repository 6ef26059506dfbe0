#include <gtest/gtest.h>

#include <array>
#include <cerrno>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <optional>
#include <string>

#include "kv/decimal.hpp"
#include "proa/base/random.hpp"

// Compares the sums of INCRBYFLOAT with `long double` and the C library, which Redis uses.

namespace proa::kv {
namespace {

std::string sum(std::string_view a, std::string_view b) {
  const auto result = add_decimals(a, b);
  if (const auto* const text = std::get_if<std::string>(&result)) return *text;
  return std::get<DecimalError>(result) == DecimalError::not_finite ? "not finite" : "no number";
}

std::optional<long double> parsed_by_libc(const std::string& text) {
  errno = 0;
  const long double value = std::strtold(text.c_str(), nullptr);
  if (errno == ERANGE && (std::isinf(value) || value == 0)) return std::nullopt;
  return value;
}

std::string sum_by_processor(const std::string& a, const std::string& b) {
  const auto first = parsed_by_libc(a);
  const auto second = parsed_by_libc(b);
  if (!first || !second) return "no number";
  if (std::isinf(*first + *second)) return "not finite";
  std::array<char, 5000> printed = {};
  EXPECT_GT(std::snprintf(printed.data(), printed.size(), "%.17Lf", *first + *second), 0);
  std::string text = printed.data();
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text == "-0" ? "0" : text;
}

/// Few different digits make ties and carries frequent. The exponents are near the ends of the
/// range, the last bit of an integer, or the last printed decimal.
std::string random_number(Random& random) {
  const bool hexadecimal = random.below(2) == 0;
  std::string text = random.below(2) == 0 ? "-" : "";
  if (hexadecimal) text += "0x";
  const std::string_view digits = hexadecimal ? "000018ff" : "00012599";
  const std::uint64_t count = 1 + random.below(24);
  const std::uint64_t point = random.below(count + 1);
  for (std::uint64_t at = 0; at < count; ++at) {
    if (at == point) text += '.';
    text += digits[random.below(digits.size())];
  }
  constexpr std::array kPowersOf2 = {-16470, -60, -18, 0, 0, 30, 60, 16360};
  constexpr std::array kPowersOf10 = {-4960, -18, -9, 0, 0, 9, 18, 4925};
  const int power = (hexadecimal ? kPowersOf2 : kPowersOf10)[random.below(kPowersOf2.size())];
  text += hexadecimal ? 'p' : 'e';
  return text + std::to_string(power + static_cast<int>(random.below(8)));
}

TEST(Decimal, SumsAreThoseOfAnX86Processor) {
  if (std::numeric_limits<long double>::digits != 64) GTEST_SKIP() << "another `long double`";
  Random random{1};
  for (int round = 0; round < 10'000; ++round) {
    const std::string a = random_number(random);
    const std::string b = random_number(random);
    ASSERT_EQ(sum(a, b), sum_by_processor(a, b)) << a << " + " << b;
  }
}

}  // namespace
}  // namespace proa::kv
