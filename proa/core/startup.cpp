#include <algorithm>

#include "proa/base/assert.hpp"
#include "proa/core/consensus.hpp"
#include "proa/core/limits.hpp"
#include "proa/model/damage_advice.hpp"

namespace proa::core {
namespace {

LogPosition last_of(const std::optional<SnapshotMeta>& snapshot) {
  return snapshot ? snapshot->last : LogPosition{};
}

/// Whether the log has the last entry of the snapshot, or starts right after it.
bool continues_after(const TermIndex& log, LogPosition snapshot) {
  return log.first_index() == next(snapshot.index) || log.term_at(snapshot.index) == snapshot.term;
}

/// Empty if there is none.
std::string contradiction_in(const EntriesSummary& log) {
  const IndexRange& entries = log.entries;
  if (entries.first == LogIndex{}) return "no entry has index 0";
  for (const ConfigurationAt& at : log.configurations) {
    if (entries.last < at.index) return "it has a configuration at index " + to_string(at.index);
  }
  if (entries.empty()) return {};
  const std::vector<LogPosition>& starts = log.term_starts;
  if (starts.empty() || entries.first < starts.front().index)
    return "term_starts lacks the first entry";
  const bool rise = std::ranges::is_sorted(starts, {}, &LogPosition::index) &&
                    std::ranges::is_sorted(starts, {}, &LogPosition::term);
  if (!rise) return "the terms or indexes in term_starts fall";
  if (next(entries.last) < starts.back().index)
    return "term_starts ends at index " + to_string(starts.back().index);
  return {};
}

}  // namespace

Result<void> check(const LogSummary& summary) {
  const std::string why = contradiction_in(summary.log);
  if (why.empty()) return {};
  const IndexRange& entries = summary.log.entries;
  return fail(Errc::corrupt,
              "LogStore::open reports the entries " + to_string(entries.first) + ".." +
                  to_string(entries.last) + ", but " + why +
                  ". If the store is your own, correct it. Otherwise the log is damaged" +
                  kDamageAdvice);
}

Result<void> check(const StoredState& stored) {
  PROA_TRY(check(stored.log));
  const TermIndex log{stored.log.log};
  const LogPosition snapshot = last_of(stored.snapshot);
  if (next(snapshot.index) < log.first_index()) {
    return fail(Errc::corrupt, "the log starts at index " + to_string(log.first_index()) +
                                   " but the newest snapshot ends at " + to_string(snapshot.index) +
                                   ": the entries between them are lost" + kDamageAdvice);
  }
  const bool was_written = !log.empty() || LogIndex{1} < log.first_index();
  if (was_written && stored.hard_state.term == Term{}) {
    return fail(
        Errc::corrupt,
        std::string{
            "there is a log but no stored term: the stable store with this server's votes is "
            "missing"} +
            kDamageAdvice);
  }
  if (!log.empty() && stored.hard_state.term < log.last().term) {
    return fail(Errc::corrupt,
                "the log ends in term " + to_string(log.last().term) + " but the stored term is " +
                    to_string(stored.hard_state.term) +
                    ": the stable store is older than the log, so later votes may be "
                    "lost" +
                    kDamageAdvice);
  }
  if (stored.snapshot && snapshot.index < stored.snapshot->configuration.index) {
    return fail(Errc::corrupt, "the newest snapshot ends at index " + to_string(snapshot.index) +
                                   " but its configuration has index " +
                                   to_string(stored.snapshot->configuration.index) +
                                   ": its metadata is damaged" + kDamageAdvice);
  }
  if (kTermMax <= stored.hard_state.term || kIndexMax <= log.last_index() ||
      kIndexMax <= snapshot.index || kTermMax <= snapshot.term) {
    return fail(Errc::corrupt, "a stored term or index is out of range: term " +
                                   to_string(stored.hard_state.term) + ", log up to " +
                                   to_string(log.last_index()) + ", snapshot " +
                                   to_string(snapshot));
  }
  return {};
}

void Consensus::load(const StoredState& stored) {
  snapshot_ = last_of(stored.snapshot);
  cluster_commit_ = hard_state_.catch_up_to;
  if (stored.snapshot) learn_from(*stored.snapshot);
  for (const ConfigurationAt& at : stored.log.log.configurations) {
    if (configurations_.latest().index < at.index) configurations_.append(at);
  }
  if (log_.first_index() == next(snapshot_.index)) {
    log_.learn_term_before(snapshot_.term);
  } else if (!continues_after(log_, snapshot_)) {
    // The server crashed after it installed a snapshot and before it restarted the log after it.
    restart_log(*stored.snapshot);
  }
  commit_index_ = std::max(std::min(stored.log.commit_hint, last_index()), snapshot_.index);
  configurations_.commit(commit_index_);
  sent_to_fsm_ = snapshot_.index;
  if (!log_.empty()) cluster_entry_ = stored.log.log.cluster;
  adopt_committed_cluster();

  // After a crash an installed snapshot may be durable but not the term of its leader. This server
  // cannot have voted in a term that it never saved, so it may enter it.
  if (term() < snapshot_.term) enter_term(snapshot_.term, std::nullopt);
  begin_repair(stored.log);
  end_catch_up_if_complete();
}

void Consensus::end_catch_up_if_complete() {
  if (hard_state_.catch_up_to == LogIndex{} || durable_index() < hard_state_.catch_up_to) return;
  hard_state_.catch_up_to = {};
  pending_writes_.save_hard_state();
}

}  // namespace proa::core
