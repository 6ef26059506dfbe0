#pragma once

#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "proa/base/ids.hpp"
#include "proa/base/metrics.hpp"

namespace proa::driver {

/// Measures how long rounds of proposals take from the inbox to the answer: one sample for each
/// round and stage, however many commands the round has. Threads: the loop.
class RoundTimes {
 public:
  /// Later rounds are not measured while so many are unanswered or not synced.
  static constexpr std::size_t kRoundsMax = 64;

  explicit RoundTimes(std::shared_ptr<MetricsSink> metrics);

  struct Round {
    Instant begun = {};  ///< taken from the inbox
    LogIndex last = {};  ///< its last entry
  };
  void on_appended(const Round& round, Instant now);
  /// Each stage has reached its index.
  struct Progress {
    LogIndex synced = {};
    LogIndex committed = {};
    LogIndex applied = {};
  };
  void on_progress(const Progress& progress, Instant now);
  /// The callers of everything that is applied have their answers.
  void on_answered(Instant now);
  /// Leadership was lost, so the outcome of the open rounds is unknown.
  void drop();
  bool idle() const { return rounds_.empty(); }

 private:
  enum Stage : std::uint8_t { synced, committed, applied, answered };
  void reach(Stage stage, LogIndex up_to, Instant now);

  std::shared_ptr<MetricsSink> metrics_;
  std::vector<Round> rounds_;  ///< unanswered or not synced, oldest first
  std::array<LogIndex, 4> reached_ = {};
};

}  // namespace proa::driver
