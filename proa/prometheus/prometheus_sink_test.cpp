#include "proa/prometheus/prometheus_sink.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cmath>
#include <limits>

#include "proa/base/metrics.hpp"
#include "proa/prometheus/detail/recent_quantiles.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Not;

TEST(PrometheusSink, HasEveryMetricWithItsTypeBeforeItIsUsed) {
  const std::string text = PrometheusSink{}.text();
  EXPECT_THAT(text, HasSubstr("# TYPE raft_apply counter\nraft_apply 0\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE proa_leads gauge\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE raft_commitTime summary\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE proa_log_sync_seconds histogram\n"));
}

TEST(PrometheusSink, HasADescribedMetricOnce) {
  constexpr MetricInfo kSold{.name = "shop.sold", .kind = MetricKind::counter, .help = "Items."};
  PrometheusSink sink;
  sink.describe(kSold);
  EXPECT_THAT(sink.text(), HasSubstr("# HELP shop_sold Items.\n"));
  sink.increment(kSold, 2);
  sink.describe(kSold);
  EXPECT_THAT(sink.text(), ::testing::EndsWith("# TYPE shop_sold counter\nshop_sold 2\n"));
}

TEST(PrometheusSink, GivesMetricsOfHashicorpRaftInMilliseconds) {
  PrometheusSink sink;
  sink.add_time(metric::kCommitTime, 2500us);
  sink.add_time(metric::kSyncTime, 2500us);
  EXPECT_THAT(sink.text(), HasSubstr("\nraft_commitTime_sum 2.5\n"));
  EXPECT_THAT(sink.text(), HasSubstr("\nraft_commitTime{quantile=\"0.99\"} 2.5"));
  EXPECT_THAT(sink.text(), HasSubstr("\nproa_log_sync_seconds_sum 0.0025\n"));
  EXPECT_THAT(sink.text(), HasSubstr("\nproa_log_sync_seconds_bucket{le=\"0.001\"} 0\n"));
}

TEST(PrometheusSink, KeepsTheValuesOfALabelApart) {
  PrometheusSink sink{{{"node", "n1"}}};
  for (const char* peer : {"n2", "n3", "n3"}) {
    const std::array labels{MetricLabel{.name = "peer_id", .value = peer}};
    sink.increment(metric::kReplicationLogs, 1, labels);
  }
  const std::string name = "raft_replication_appendEntries_logs{node=\"n1\",peer_id=";
  EXPECT_THAT(sink.text(), HasSubstr(name + "\"n2\"} 1\n"));
  EXPECT_THAT(sink.text(), HasSubstr(name + "\"n3\"} 2\n"));
}

TEST(PrometheusSink, TakesMetricsOfTheProgramToo) {
  PrometheusSink sink{{{"my-node", "a"}}};
  sink.increment("9.my-orders", 2);
  sink.set_gauge("9.my-orders", 7);  // it is a counter already
  sink.add_sample("my.batch", 3);
  EXPECT_THAT(sink.text(), HasSubstr("\n_9_my_orders{my_node=\"a\"} 2\n"));
  EXPECT_THAT(sink.text(), HasSubstr("my_batch_bucket{my_node=\"a\",le=\"4\"} 1\n"));
}

TEST(PrometheusSink, BoundsTheValuesOfALabel) {
  PrometheusSink sink;
  for (std::size_t i = 0; i <= PrometheusSink::kSeriesMax; ++i) {
    const std::string peer = std::to_string(i);
    const std::array labels{MetricLabel{.name = "peer_id", .value = peer}};
    sink.increment(metric::kReplicationLogs, 1, labels);
  }
  EXPECT_THAT(sink.text(), HasSubstr("{peer_id=\"255\"}"));
  EXPECT_THAT(sink.text(), Not(HasSubstr("{peer_id=\"256\"}")));
}

TEST(PrometheusSink, JoinsNamesThatPrometheusCannotTellApart) {
  PrometheusSink sink;
  sink.increment("my.orders", 1);
  sink.increment("my_orders", 1);
  EXPECT_THAT(sink.text(), HasSubstr("\nmy_orders 2\n"));
  sink.increment("__.reserved", 1);
  EXPECT_THAT(sink.text(), HasSubstr("\n_reserved 1\n"));
}

TEST(RecentQuantiles, AreAtMostThreePercentTooHigh) {
  for (const double unit : {0.001, 1.0, 1e6}) {
    detail::RecentQuantiles quantiles;
    for (int i = 1; i <= 1000; ++i)
      quantiles.add(i * unit);
    for (const double quantile : {0.5, 0.9, 0.99}) {
      const double exact = 1000 * quantile * unit;
      EXPECT_GE(quantiles.at(quantile), exact);
      EXPECT_LE(quantiles.at(quantile), exact * 1.032);
    }
  }
}

TEST(RecentQuantiles, ForgetValuesAfterTwoPeriods) {
  detail::RecentQuantiles quantiles;
  EXPECT_TRUE(std::isnan(quantiles.at(0.5)));
  quantiles.add(100);
  quantiles.begin_period();
  quantiles.add(1);
  EXPECT_GE(quantiles.at(0.99), 100);
  quantiles.begin_period();
  EXPECT_LT(quantiles.at(0.99), 2);
  quantiles.begin_period();
  EXPECT_TRUE(std::isnan(quantiles.at(0.99)));
}

TEST(RecentQuantiles, TakeEveryNumber) {
  detail::RecentQuantiles quantiles;
  for (const double value : {0.0, -1.0, 1e-300, 1e300, std::numeric_limits<double>::infinity(),
                             std::numeric_limits<double>::quiet_NaN()})
    quantiles.add(value);
  EXPECT_LT(quantiles.at(0.5), 0.001);
  EXPECT_GT(quantiles.at(0.99), 1e9);
}

}  // namespace
}  // namespace proa
