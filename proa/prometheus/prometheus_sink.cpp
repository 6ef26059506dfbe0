#include "proa/prometheus/prometheus_sink.hpp"

#include <prometheus/collectable.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <deque>
#include <unordered_map>
#include <utility>

#include "proa/base/guarded.hpp"
#include "proa/prometheus/detail/series.hpp"

namespace proa {

class PrometheusSink::Metrics final : public prometheus::Collectable {
 public:
  /// All metrics without a label exist from the start, so a counter begins with 0.
  explicit Metrics(const detail::LabelTexts& labels) : labels_(labels) {
    for (const MetricInfo& info : kMetrics)
      describe(info);
  }

  void describe(const MetricInfo& info) {
    all_.with([&](All& all) {
      const std::size_t known = all.metrics.size();
      detail::Metric& metric = all.find_or_add(info.kind, info.name, info.help);
      if (known < all.metrics.size() && info.label.empty()) metric.add_series({});
    });
  }

  void record(MetricKind kind, std::string_view name, double value, MetricLabels labels) {
    all_.with([&](All& all) {
      detail::Metric& metric = all.find_or_add(kind, name, {});
      if (metric.kind() == kind) metric.record(value, labels, kSeriesMax);
    });
  }

  std::vector<prometheus::MetricFamily> Collect() const override {
    return all_.with([this](All& all) {
      std::vector<prometheus::MetricFamily> families;
      for (detail::Metric& metric : all.metrics)
        families.push_back(metric.collect(labels_));
      return families;
    });
  }

 private:
  struct HashOfText {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const {
      return std::hash<std::string_view>{}(text);
    }
  };
  struct All {
    detail::Metric& find_or_add(MetricKind kind, std::string_view name, std::string_view help) {
      if (const auto known = by_name.find(name); known != by_name.end()) return *known->second;
      const std::string allowed = detail::allowed_name(name);
      const auto same = std::ranges::find(metrics, allowed, &detail::Metric::name);
      detail::Metric& metric =
          same != metrics.end() ? *same : metrics.emplace_back(kind, allowed, help);
      by_name.emplace(name, &metric);
      return metric;
    }
    std::deque<detail::Metric> metrics = {};
    std::unordered_map<std::string, detail::Metric*, HashOfText, std::equal_to<>> by_name = {};
  };

  const detail::LabelTexts labels_;
  mutable Guarded<All> all_;
};

PrometheusSink::PrometheusSink(const std::map<std::string, std::string>& labels)
    : metrics_(std::make_shared<Metrics>(labels)) {}

PrometheusSink::~PrometheusSink() = default;

void PrometheusSink::describe(const MetricInfo& info) { metrics_->describe(info); }

void PrometheusSink::increment(std::string_view counter, double by, MetricLabels labels) {
  metrics_->record(MetricKind::counter, counter, by, labels);
}

void PrometheusSink::set_gauge(std::string_view gauge, double value, MetricLabels labels) {
  metrics_->record(MetricKind::gauge, gauge, value, labels);
}

void PrometheusSink::add_sample(std::string_view histogram, double value, MetricLabels labels) {
  metrics_->record(MetricKind::sample, histogram, value, labels);
}

void PrometheusSink::add_time(std::string_view histogram, Duration value, MetricLabels labels) {
  const double seconds = std::chrono::duration<double>{value}.count();
  const double unit = histogram.starts_with("raft.") ? 1000 : 1;
  metrics_->record(MetricKind::time, histogram, seconds * unit, labels);
}

std::shared_ptr<prometheus::Collectable> PrometheusSink::collectable() const { return metrics_; }

std::string PrometheusSink::text() const {
  return prometheus::TextSerializer{}.Serialize(metrics_->Collect());
}

}  // namespace proa
