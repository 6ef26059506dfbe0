#pragma once

#include <cstdint>

#include "proa/base/assert.hpp"
#include "proa/base/time.hpp"

namespace proa {

/// The SplitMix64 random number generator: the same seed gives the same numbers on every machine.
/// Not for secrets. Threads: one at a time.
class Random {
 public:
  explicit Random(std::uint64_t seed) : state_(seed) {}

  std::uint64_t next() {
    state_ += 0x9E3779B97F4A7C15U;
    std::uint64_t mixed = state_;
    mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9U;
    mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EBU;
    return mixed ^ (mixed >> 31);
  }

  /// Uniform in [0, limit), with a bias below 2^-32 for limits below 2^32.
  std::uint64_t below(std::uint64_t limit) {
    PROA_ASSERT(limit > 0);
    __extension__ using Wide = unsigned __int128;
    return static_cast<std::uint64_t>((static_cast<Wide>(next()) * limit) >> 64);
  }

  /// Uniform in [low, high].
  std::uint64_t between(std::uint64_t low, std::uint64_t high) {
    PROA_ASSERT(low <= high);
    if (high - low == UINT64_MAX) return next();
    return low + below(high - low + 1);
  }

  /// Uniform in [base, 2 * base), as hashicorp/raft's randomTimeout.
  Duration timeout(Duration base) {
    if (base.count() <= 0) return base;
    const Duration more{static_cast<std::int64_t>(below(static_cast<std::uint64_t>(base.count())))};
    return more < Duration::max() - base ? base + more : Duration::max();
  }

  /// True in `percent` of 100 cases.
  bool percent(std::uint64_t percent) { return below(100) < percent; }

  /// Makes an independent generator: drawing from it does not change this one's numbers.
  Random split() { return Random{next()}; }

 private:
  std::uint64_t state_;
};

}  // namespace proa
