#pragma once

#include <map>
#include <string>

#include "bench/library/cluster_load/histogram.hpp"
#include "proa/base/guarded.hpp"
#include "proa/base/metrics.hpp"
#include "proa/base/metrics_sink.hpp"

namespace proa::bench {

/// The leader's metrics of a round: the time until each of its stages, `disk` for the write and
/// sync alone, and `follower` until a follower has answered. Threads: any.
class StageTimes final : public MetricsSink {
 public:
  void add_time(std::string_view name, Duration value, MetricLabels labels) override {
    if (name == metric::kReplicationRpc.name) return record("follower", value);
    if (name == metric::kSyncTime.name) return record("disk", value);
    if (name == metric::kWriteStage.name) record(labels.front().value, value);
  }
  /// In microseconds, since the last call.
  std::map<std::string, double> take_medians() {
    std::map<std::string, double> medians;
    for (const auto& [stage, times] :
         times_.with([](auto& times) { return std::exchange(times, {}); }))
      medians[stage] = static_cast<double>(times.quantile(500).count()) / 1000;
    return medians;
  }

 private:
  void record(std::string_view stage, Duration value) {
    times_.with([&](auto& times) { times[std::string{stage}].record(value); });
  }
  Guarded<std::map<std::string, Histogram>> times_;
};

}  // namespace proa::bench
