#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "proa/base/metrics.hpp"
#include "proa/base/metrics_sink.hpp"

namespace prometheus {
class Collectable;
}

namespace proa {

/// Keeps metrics for Prometheus. In names each `.` becomes `_`. Metrics of hashicorp/raft (`raft.`)
/// look as with its own sink for Prometheus: summaries, durations in milliseconds. Their quantiles
/// are of the values since the scrape before the last. All other distributions are histograms,
/// durations in seconds. A name keeps the kind that it was first used with. Threads: any.
class PrometheusSink final : public MetricsSink {
 public:
  /// Combinations of label values that a metric may have. Further ones are not recorded.
  static constexpr std::size_t kSeriesMax = 256;

  /// @param labels  added to every metric: a program with several nodes tells them apart by these
  explicit PrometheusSink(const std::map<std::string, std::string>& labels = {});
  ~PrometheusSink() override;
  PrometheusSink(const PrometheusSink&) = delete;
  PrometheusSink& operator=(const PrometheusSink&) = delete;

  void increment(std::string_view counter, double by, MetricLabels labels = {}) override;
  void set_gauge(std::string_view gauge, double value, MetricLabels labels = {}) override;
  void add_sample(std::string_view histogram, double value, MetricLabels labels = {}) override;
  void add_time(std::string_view histogram, Duration value, MetricLabels labels = {}) override;

  /// Adds a metric of the program with its help text. Without a label it begins with 0. No effect
  /// if the name is in use.
  void describe(const MetricInfo& info);

  /// For prometheus::Exposer::RegisterCollectable, which keeps no reference.
  std::shared_ptr<prometheus::Collectable> collectable() const;
  /// All metrics in Prometheus' text format.
  std::string text() const;

 private:
  class Metrics;
  std::shared_ptr<Metrics> metrics_;
};

}  // namespace proa
