#pragma once

#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "proa/base/metrics.hpp"
#include "proa/core/effects.hpp"
#include "proa/core/view.hpp"

namespace proa::driver {

/// Reports the state of the protocol, as far as it has changed in a turn. Threads: the loop.
class StateMetrics {
 public:
  explicit StateMetrics(std::shared_ptr<MetricsSink> metrics) : metrics_(std::move(metrics)) {}

  /// The core's deadline has passed in this turn.
  void on_deadline() { deadline_passed_ = true; }
  /// The effects of a turn, and the state after them.
  void on_effects(const core::Effects& effects, const core::View& view);
  void on_turn_end(const core::View& view, LogIndex applied);
  void on_end();  ///< the server has left the cluster

 private:
  void on_role(const core::Effects& effects, const core::View& view);
  void set(std::size_t which, std::uint64_t value);

  std::shared_ptr<MetricsSink> metrics_;
  std::optional<core::Role> role_ = {};
  Term term_ = {};
  LogIndex committed_ = {};
  std::uint64_t revision_ = 0;  ///< of the configuration that was reported
  bool deadline_passed_ = false;
  std::array<std::optional<std::uint64_t>, 8> reported_ = {};
};

}  // namespace proa::driver
