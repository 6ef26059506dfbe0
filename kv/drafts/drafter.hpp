#pragma once

#include <cstddef>
#include <span>

#include "kv/batch.hpp"
#include "kv/batch_runner.hpp"
#include "kv/drafts/script_runner.hpp"
#include "proa/port/fsm.hpp"

namespace proa::kv {

/// Runs a round as `apply` will, replaces each command with kScript by its reply and its writes,
/// and takes all changes back. Threads: one at a time.
class Drafter {
 public:
  /// Once the results of a round have this much, no further command or transaction begins.
  static constexpr std::size_t kRoundBytes = std::size_t{4} << 20;

  Drafter(Databases& databases, ScriptRunner& scripts)
      : databases_(databases), scripts_(scripts), runner_(databases, no_events_, scripts, {}) {}

  /// As Fsm::draft. Drafts::replace is called in the state after its entry.
  void draft(std::span<const Committed> round, Drafts& drafts);

 private:
  void prefetch_short_batches(std::span<const Committed> round);
  Result<void> run_old(const Committed& entry);
  SharedBytes draft_batch(const Committed& entry, Journal& journal);
  void draft_transaction(std::span<const Batch::Step> steps, Keyspace::Turn turn, Journal& journal,
                         BatchWriter& result);
  /// `bytes_max` is at least the size of the step.
  void draft_script(const Batch::Step& step, Keyspace::Turn turn, Journal& journal,
                    std::size_t bytes_max, BatchWriter& result);
  std::size_t bytes_of(std::span<const Batch::Step> steps) const;
  bool has_done_enough(std::size_t open_bytes);

  Databases& databases_;
  ScriptRunner& scripts_;
  EventCollector no_events_ = {};
  BatchRunner runner_;  ///< its own, so that a draft changes no count of INFO
  Batch batch_ = {};
  Instant start_ = {};
  std::size_t round_bytes_ = 0;
};

}  // namespace proa::kv
