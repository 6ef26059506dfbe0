#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/data/sorted_set.hpp"

// Places on the earth as scores. A grid has 2^26 columns and rows, and a score interleaves the bits
// of column and row. So each cell of a coarser grid is one range of scores.

namespace proa::kv::geo {

/// In degrees.
struct Point {
  double longitude = 0;
  double latitude = 0;
};

bool is_on_grid(Point point);
double score_of(Point point);  ///< on the grid
Point point_of(double score);  ///< the middle of its cell; every score has one
std::string geohash_of(Point point);
double meters_between(Point a, Point b);

/// A circle or a box. All lengths are meters.
struct Area {
  Point center = {};
  bool is_box = false;
  double half_width = 0;  ///< both are the radius of a circle
  double half_height = 0;
};

struct Found {
  SortedSet::Element element = {};
  double meters = 0;  ///< from the center
};

/// The first members in the area, in the order in which Redis finds them.
std::vector<Found> search(const SortedSet& set, const Area& area, std::size_t count_max);

}  // namespace proa::kv::geo
