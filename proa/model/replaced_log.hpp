#pragma once

#include "proa/model/log_summary.hpp"

namespace proa {

/// The term of an entry that the log has.
inline Term term_of(const EntriesSummary& log, LogIndex index) {
  Term term = {};
  for (const LogPosition& start : log.term_starts)
    if (start.index <= index) term = start.term;
  return term;
}

/// Whether the log has another entry where a snapshot ends. A server stopped after it had stored a
/// leader's snapshot and before it removed its log. No entry of such a log counts.
inline bool is_replaced(const EntriesSummary& log, LogPosition snapshot) {
  if (snapshot.index < log.entries.first || log.entries.last < snapshot.index) return false;
  return term_of(log, snapshot.index) != snapshot.term;
}

/// The server stopped after it had stored that snapshot, and before it restarted its log.
inline bool is_unfinished(LogPosition snapshot, const EntriesSummary& log) {
  if (snapshot.index < log.entries.first) return false;
  return log.entries.last < snapshot.index || is_replaced(log, snapshot);
}

}  // namespace proa
