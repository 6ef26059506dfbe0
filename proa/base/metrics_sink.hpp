#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "proa/base/time.hpp"

namespace proa {

/// A label of a metric, such as `peer_id`.
struct MetricLabel {
  std::string_view name = {};
  std::string_view value = {};
};
using MetricLabels = std::span<const MetricLabel>;

/// Receives the library's metrics, which proa/base/metrics.hpp lists. Override the functions with
/// labels; without that they call those of the older interface below. Texts are valid during the
/// call only. Calls must return quickly, because most run on the loop. A round of commands makes
/// about 20 calls, whatever its size. Threads: any, also several at once.
class MetricsSink {
 public:
  virtual ~MetricsSink() = default;

  virtual void increment(std::string_view counter, double by, MetricLabels /*labels*/ = {}) {
    add(counter, to_whole(by));
  }
  virtual void set_gauge(std::string_view gauge, double value, MetricLabels /*labels*/ = {}) {
    set(gauge, to_whole(value));
  }
  /// A value that is no duration and whose distribution matters.
  virtual void add_sample(std::string_view histogram, double value, MetricLabels /*labels*/ = {}) {
    set(histogram, to_whole(value));
  }
  virtual void add_time(std::string_view histogram, Duration value, MetricLabels /*labels*/ = {}) {
    observe(histogram, value);
  }

  // The older interface: no labels, whole numbers, and of other samples than durations the last.
  virtual void add(std::string_view /*counter*/, std::uint64_t /*by*/) {}
  virtual void set(std::string_view /*gauge*/, std::uint64_t /*value*/) {}
  virtual void observe(std::string_view /*histogram*/, Duration /*value*/) {}

 private:
  /// Rounds to the nearest number; 0 for less than that and for what is no number.
  static constexpr std::uint64_t to_whole(double value) {
    constexpr double kEnd = 18446744073709551616.0;  // 2^64
    if (!(value > 0)) return 0;  // NOLINTNEXTLINE(bugprone-incorrect-roundings): it is positive
    return value < kEnd ? static_cast<std::uint64_t>(value + 0.5) : UINT64_MAX;
  }
};

/// Records nothing.
class NullMetricsSink : public MetricsSink {
 public:
  void add(std::string_view, std::uint64_t) override {}
  void set(std::string_view, std::uint64_t) override {}
  void observe(std::string_view, Duration) override {}
};

/// A count as the sink takes it.
constexpr double metric_value(std::uint64_t count) { return static_cast<double>(count); }
/// The part of `whole` that `part` is, 0 to 1.
constexpr double metric_share(Duration part, Duration whole) {
  if (whole <= Duration{}) return 0;
  const double share = static_cast<double>(part.count()) / static_cast<double>(whole.count());
  return share < 1 ? share : 1;
}

}  // namespace proa
