#include "kv/commands/geo_grid.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <numbers>
#include <utility>

#include "kv/commands/geo_math.hpp"

// The constants and the order of operations give the same numbers as Redis.

namespace proa::kv::geo {
namespace {

constexpr int kGridBits = 26;
constexpr double kEarthRadius = 6372797.560856;
constexpr double kHalfEquator = 20037726.37;
constexpr double kDegree = std::numbers::pi / 180;

/// The degrees from -limit to limit, in 2^bits stripes.
struct Axis {
  double limit = 0;

  /// The upper limit lies in a stripe of its own.
  std::uint32_t stripe_of(double degrees, int bits) const {
    return static_cast<std::uint32_t>((degrees + limit) / (2 * limit) * (1 << bits));
  }
  double start_of(std::uint32_t stripe, int bits) const {
    return -limit + static_cast<double>(stripe) / (1 << bits) * (2 * limit);
  }
  double middle_of(std::uint32_t stripe) const {
    const double middle = (start_of(stripe, kGridBits) + start_of(stripe + 1, kGridBits)) / 2;
    return std::clamp(middle, -limit, limit);
  }
};
constexpr Axis kColumns{180};
constexpr Axis kRows{85.05112878};
constexpr Axis kGeohashRows{90};

constexpr auto kSpreadMasks =
    std::to_array<std::uint64_t>({0x5555555555555555, 0x3333333333333333, 0x0F0F0F0F0F0F0F0F,
                                  0x00FF00FF00FF00FF, 0x0000FFFF0000FFFF, 0x00000000FFFFFFFF});

std::uint64_t to_even_bits(std::uint64_t bits) {
  for (std::size_t i = 5; i-- > 0;)
    bits = (bits | bits << (1U << i)) & kSpreadMasks[i];
  return bits;
}

std::uint32_t from_even_bits(std::uint64_t bits) {
  bits &= kSpreadMasks[0];
  for (std::size_t i = 0; i < 5; ++i)
    bits = (bits | bits >> (1U << i)) & kSpreadMasks[i + 1];
  return static_cast<std::uint32_t>(bits);
}

struct Cell {
  std::uint32_t column = 0;
  std::uint32_t row = 0;
  int bits = 0;

  static Cell at(Point point, int grid_bits, Axis rows = kRows) {
    return {kColumns.stripe_of(point.longitude, grid_bits),
            rows.stripe_of(point.latitude, grid_bits), grid_bits};
  }

  std::uint64_t number() const { return to_even_bits(column) << 1 | to_even_bits(row); }
  double first_score() const { return static_cast<double>(number() << 2 * (kGridBits - bits)); }
  double end_score() const { return static_cast<double>((number() + 1) << 2 * (kGridBits - bits)); }
  Point south_west() const { return {kColumns.start_of(column, bits), kRows.start_of(row, bits)}; }
  Point north_east() const { return Cell{column + 1, row + 1, bits}.south_west(); }

  /// The grid wraps around in both directions.
  Cell moved(int east, int north) const {
    const auto move = [&](std::uint32_t stripe, int by) {
      return by == 0 ? stripe : (stripe + static_cast<std::uint32_t>(by)) & ((1U << bits) - 1);
    };
    return {move(column, east), move(row, north), bits};
  }

  friend bool operator==(const Cell&, const Cell&) = default;
};

/// In degrees.
struct Borders {
  double west = 0;
  double east = 0;
  double south = 0;
  double north = 0;
};

Borders borders_of(const Area& area) {
  const auto [longitude, latitude] = area.center;
  const double up = area.half_height / kEarthRadius / kDegree;
  const double nearest_to_pole = latitude < 0 ? latitude - up : latitude + up;
  const double aside = area.half_width / kEarthRadius / cosine(nearest_to_pole * kDegree) / kDegree;
  return {longitude - aside, longitude + aside, latitude - up, latitude + up};
}

/// Of a grid whose cells are about as large as the area.
int grid_bits_for(const Area& area) {
  const double width = area.half_width;
  const double height = area.half_height;
  double reach = area.is_box ? std::sqrt(width * width + height * height) : width;
  if (reach == 0) return kGridBits;
  int bits = -1;
  while (reach < kHalfEquator) {
    reach *= 2;
    ++bits;
  }
  // Cells are narrow near the poles.
  if (std::fabs(area.center.latitude) > 66) --bits;
  if (std::fabs(area.center.latitude) > 80) --bits;
  return std::clamp(bits, 1, kGridBits);
}

bool neighbors_cover(const Cell& cell, const Borders& borders) {
  return cell.moved(0, 1).north_east().latitude >= borders.north &&
         cell.moved(0, -1).south_west().latitude <= borders.south &&
         cell.moved(1, 0).north_east().longitude >= borders.east &&
         cell.moved(-1, 0).south_west().longitude <= borders.west;
}

bool needs_neighbor(const Cell& cell, const Borders& borders, int east, int north) {
  if (cell.bits == 1) return true;
  if (north > 0 && cell.north_east().latitude > borders.north) return false;
  if (north < 0 && cell.south_west().latitude < borders.south) return false;
  if (east > 0 && cell.north_east().longitude > borders.east) return false;
  return !(east < 0 && cell.south_west().longitude < borders.west);
}

std::vector<Cell> cells_for(const Area& area) {
  constexpr auto kEastAndNorth = std::to_array<std::pair<int, int>>(
      {{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}});
  const Borders borders = borders_of(area);
  Cell middle = Cell::at(area.center, grid_bits_for(area));
  if (middle.bits > 1 && !neighbors_cover(middle, borders)) {
    middle = Cell::at(area.center, middle.bits - 1);
  }
  std::vector<Cell> cells;
  cells.reserve(kEastAndNorth.size());
  for (const auto& [east, north] : kEastAndNorth) {
    const Cell cell = middle.moved(east, north);
    if (!needs_neighbor(middle, borders, east, north)) continue;
    if (!std::ranges::contains(cells, cell)) cells.push_back(cell);
  }
  return cells;
}

double meters_along_meridian(Point a, Point b) {
  return kEarthRadius * std::fabs(b.latitude * kDegree - a.latitude * kDegree);
}

std::optional<double> meters_if_inside(const Area& area, Point point) {
  // For a circle this only saves time, and its margin is far above any error of rounding.
  const double margin = area.is_box ? 0 : 1;
  if (meters_along_meridian(point, area.center) > area.half_height + margin) return std::nullopt;
  const Point above_center{area.center.longitude, point.latitude};
  if (area.is_box && meters_between(point, above_center) > area.half_width) return std::nullopt;
  const double meters = meters_between(area.center, point);
  if (!area.is_box && meters > area.half_width) return std::nullopt;
  return meters;
}

/// ZADD may have stored any score. A cast beyond the range would differ between processors.
std::uint64_t cell_number_of(double score) {
  if (score >= 0x1p64) return 0;
  if (score >= 0) return static_cast<std::uint64_t>(score);
  return static_cast<std::uint64_t>(static_cast<std::int64_t>(std::max(score, -0x1p63)));
}

}  // namespace

bool is_on_grid(Point point) {
  return std::fabs(point.longitude) <= kColumns.limit && std::fabs(point.latitude) <= kRows.limit;
}

double score_of(Point point) { return Cell::at(point, kGridBits).first_score(); }

Point point_of(double score) {
  const std::uint64_t number = cell_number_of(score);
  return {kColumns.middle_of(from_even_bits(number >> 1)), kRows.middle_of(from_even_bits(number))};
}

std::string geohash_of(Point point) {
  constexpr std::string_view kDigits = "0123456789bcdefghjkmnpqrstuvwxyz";
  const std::uint64_t number = Cell::at(point, kGridBits, kGeohashRows).number();
  std::string text;
  for (int shift = 2 * kGridBits - 5; shift >= 0; shift -= 5)
    text += kDigits[number >> shift & 31];
  return text + '0';  // two bits are too few for the eleventh digit
}

// The haversine formula.
double meters_between(Point a, Point b) {
  const double across = sine((b.longitude * kDegree - a.longitude * kDegree) / 2);
  if (across == 0) return meters_along_meridian(a, b);
  const double from = a.latitude * kDegree;
  const double to = b.latitude * kDegree;
  const double along = sine((to - from) / 2);
  const double haversine = along * along + cosine(from) * cosine(to) * across * across;
  return 2 * kEarthRadius * arc_sine(std::sqrt(haversine));
}

std::vector<Found> search(const SortedSet& set, const Area& area, std::size_t count_max) {
  std::vector<Found> found;
  for (const Cell& cell : cells_for(area)) {
    const double end = cell.end_score();
    for (auto at = set.lower_bound(cell.first_score()); at && found.size() < count_max; at.next()) {
      const SortedSet::Element element = *at;
      if (element.score >= end) break;
      const std::optional<double> meters = meters_if_inside(area, point_of(element.score));
      if (meters) found.push_back({element, *meters});
    }
  }
  return found;
}

}  // namespace proa::kv::geo
