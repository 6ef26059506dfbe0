#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "proa/base/metrics.hpp"

namespace proa::driver {

/// Measures which part of the time the loop and the state machine work. If the runtime does not
/// measure its loop, only the turns of this server count. Threads: the loop.
class LoadMetrics {
 public:
  static constexpr Duration kPeriod = std::chrono::seconds{1};

  LoadMetrics(std::shared_ptr<MetricsSink> metrics, Instant now)
      : metrics_(std::move(metrics)), period_begun_(now) {}

  /// Input has arrived. The loop does not wait again before the turn has ended.
  void on_turn_begin(Instant now) {
    if (!turn_begun_) turn_begun_ = now;
  }
  /// @param goes_on  the next turn has begun already
  void on_turn_end(Instant now, bool goes_on) {
    if (turn_begun_) loop_busy_ += now - *turn_begun_;
    turn_begun_ = goes_on ? std::optional{now} : std::nullopt;
  }
  void on_fsm_work(Duration took) { fsm_busy_ += took; }

  /// True once in a period; then it has reported. @param busy_time  see Runtime::busy_time
  bool report_if_due(Instant now, std::optional<Duration> busy_time = {}) {
    if (!busy_before_) busy_before_ = busy_time;
    const Duration period = now - period_begun_;
    if (period < kPeriod) return false;
    period_begun_ = now;
    if (busy_time) loop_busy_ = *busy_time - *std::exchange(busy_before_, busy_time);
    metrics_->add_sample(metric::kMainSaturation,
                         metric_share(std::exchange(loop_busy_, {}), period));
    metrics_->add_sample(metric::kFsmSaturation,
                         metric_share(std::exchange(fsm_busy_, {}), period));
    return true;
  }

 private:
  std::shared_ptr<MetricsSink> metrics_;
  Instant period_begun_;
  std::optional<Instant> turn_begun_ = {};
  Duration loop_busy_ = {};
  std::optional<Duration> busy_before_ = {};  ///< the runtime's, when the period began
  Duration fsm_busy_ = {};
};

}  // namespace proa::driver
