#include "proa/base/metrics.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <vector>

namespace proa {
namespace {

using namespace std::chrono_literals;

/// Written for the interface without labels.
struct OlderSink final : MetricsSink {
  void add(std::string_view name, std::uint64_t by) override { keep("add", name, by); }
  void set(std::string_view name, std::uint64_t value) override { keep("set", name, value); }
  void observe(std::string_view name, Duration value) override {
    keep("observe", name, static_cast<std::uint64_t>(value.count()));
  }
  void keep(const std::string& call, std::string_view name, std::uint64_t value) {
    calls.push_back(call + " " + std::string{name} + " " + std::to_string(value));
  }
  std::vector<std::string> calls;
};

TEST(MetricsSink, GivesEverythingToASinkWithoutLabels) {
  OlderSink older;
  MetricsSink& sink = older;
  const std::array labels{MetricLabel{.name = "peer_id", .value = "n2"}};
  sink.increment("sent", 2, labels);
  sink.set_gauge("length", 2.6);
  sink.add_sample("batch", 7);
  sink.add_time("took", 5ns, labels);
  EXPECT_EQ(older.calls, (std::vector<std::string>{"add sent 2", "set length 3", "set batch 7",
                                                   "observe took 5"}));
}

TEST(MetricsSink, RoundsValuesThatAreNoWholeNumbersIntoTheirRange) {
  OlderSink older;
  MetricsSink& sink = older;
  for (const double value : {-1.0, std::numeric_limits<double>::quiet_NaN(), 1e30})
    sink.set_gauge("g", value);
  EXPECT_EQ(older.calls,
            (std::vector<std::string>{"set g 0", "set g 0", "set g 18446744073709551615"}));
}

TEST(Metrics, HaveNamesThatStayDifferentInPrometheus) {
  std::set<std::string> names;
  for (const MetricInfo& metric : kMetrics) {
    std::string name{metric.name};
    std::ranges::replace(name, '.', '_');
    EXPECT_EQ(name.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"),
              std::string::npos)
        << name;
    EXPECT_TRUE(names.insert(name).second) << name;
    EXPECT_FALSE(metric.help.empty()) << name;
  }
}

TEST(Metrics, OfProaSayTheirUnit) {
  for (const MetricInfo& metric : kMetrics) {
    if (!metric.name.starts_with("proa.")) continue;
    EXPECT_EQ(metric.kind == MetricKind::time, metric.name.ends_with("_seconds")) << metric.name;
    EXPECT_EQ(metric.kind == MetricKind::counter, metric.name.ends_with("_total")) << metric.name;
  }
}

TEST(Metrics, ShareIsBetween0And1) {
  EXPECT_EQ(metric_share(1s, 4s), 0.25);
  EXPECT_EQ(metric_share(5s, 4s), 1);
  EXPECT_EQ(metric_share(1s, 0s), 0);
}

}  // namespace
}  // namespace proa
