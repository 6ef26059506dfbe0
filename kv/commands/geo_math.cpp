#include "kv/commands/geo_math.hpp"

#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>

namespace proa::kv::geo {
namespace {

/// A sum of two doubles, with about 106 bits (Dekker, "A floating-point technique for extending
/// the available precision", 1971). `high` is the nearest double.
struct Precise {
  double high = 0;
  double low = 0;
};

constexpr Precise exact_sum(double a, double b) {
  const double sum = a + b;
  const double part_of_b = sum - a;
  return {sum, (a - (sum - part_of_b)) + (b - part_of_b)};
}

constexpr Precise halves_of(double value) {
  const double scaled = value * (0x1p27 + 1);
  const double high = scaled - (scaled - value);
  return {high, value - high};
}

constexpr Precise exact_product(double a, double b) {
  const double product = a * b;
  const Precise x = halves_of(a);
  const Precise y = halves_of(b);
  return {product, x.high * y.high - product + x.high * y.low + x.low * y.high + x.low * y.low};
}

constexpr Precise operator+(Precise a, Precise b) {
  const Precise sum = exact_sum(a.high, b.high);
  return exact_sum(sum.high, sum.low + (a.low + b.low));
}

constexpr Precise operator*(Precise a, Precise b) {
  const Precise product = exact_product(a.high, b.high);
  return exact_sum(product.high, product.low + (a.high * b.low + a.low * b.high));
}

constexpr Precise quotient_of(double a, double b) {
  const double high = a / b;
  const Precise back = exact_product(high, b);
  return {high, (a - back.high - back.low) / b};
}

/// The coefficients of a power series that begins with 1. `ratio(n)` leads to number n.
template <std::size_t Terms>
constexpr std::array<Precise, Terms> series_with(Precise (*ratio)(double n)) {
  std::array<Precise, Terms> series{Precise{1}};
  for (std::size_t n = 1; n < Terms; ++n)
    series[n] = series[n - 1] * ratio(static_cast<double>(n));
  return series;
}

// Taylor's series, in powers of x * x.
constexpr auto kCosine =
    series_with<11>([](double n) { return quotient_of(-1, (2 * n - 1) * 2 * n); });
constexpr auto kSineByX =
    series_with<11>([](double n) { return quotient_of(-1, 2 * n * (2 * n + 1)); });
constexpr auto kArcSineByX = series_with<30>(
    [](double n) { return quotient_of((2 * n - 1) * (2 * n - 1), 2 * n * (2 * n + 1)); });

constexpr Precise kQuarterTurn{0x1.921fb54442d18p0, 0x1.1a62633145c07p-54};

template <std::size_t Terms>
Precise sum_of(const std::array<Precise, Terms>& series, Precise square) {
  constexpr std::size_t kPreciseTerms = 3;  // the others are too small to need it
  double rest = 0;
  for (std::size_t n = Terms; n-- > kPreciseTerms;)
    rest = rest * square.high + series[n].high;
  Precise sum{rest};
  for (std::size_t n = kPreciseTerms; n-- > 0;)
    sum = sum * square + series[n];
  return sum;
}

double sine_after(std::int64_t quarter_turns, double radians) {
  if (!(std::fabs(radians) <= 0x1p30)) return std::numeric_limits<double>::quiet_NaN();
  const double whole = std::floor(radians / kQuarterTurn.high + 0.5);
  const Precise rest = Precise{radians} + Precise{-whole} * kQuarterTurn;
  const std::int64_t quadrant = (static_cast<std::int64_t>(whole) + quarter_turns) & 3;
  const Precise square = rest * rest;
  const Precise value =
      quadrant % 2 == 0 ? rest * sum_of(kSineByX, square) : sum_of(kCosine, square);
  return quadrant < 2 ? value.high : -value.high;
}

}  // namespace

double sine(double radians) { return sine_after(0, radians); }
double cosine(double radians) { return sine_after(1, radians); }

double arc_sine(double value) {
  if (value <= 0.5) return (Precise{value} * sum_of(kArcSineByX, exact_product(value, value))).high;
  if (value >= 1) return kQuarterTurn.high;
  // The series is slow near 1, but asin(x) = pi / 2 - 2 asin(sqrt((1 - x) / 2)).
  const double square = (1 - value) / 2;
  const double near = std::sqrt(square);
  const Precise back = exact_product(near, near);
  const Precise root{near, (square - back.high - back.low) / (2 * near)};
  return (kQuarterTurn + Precise{-2} * root * sum_of(kArcSineByX, Precise{square})).high;
}

}  // namespace proa::kv::geo
