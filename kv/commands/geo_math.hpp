#pragma once

// The functions of libm differ between its versions and between processors, and GEOSEARCHSTORE
// stores distances. These use only operations that IEEE 754 defines to the last bit, and nearly
// always return the nearest double. Other results need a new level.

namespace proa::kv::geo {

// Accurate for a few turns. NaN for an angle beyond 2^30.
double sine(double radians);
double cosine(double radians);
double arc_sine(double value);  ///< from 0 to 1

}  // namespace proa::kv::geo
