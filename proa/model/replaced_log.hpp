#pragma once

#include "proa/model/log_summary.hpp"

namespace proa {

/// Whether the log has another entry where a snapshot ends. A server stopped after it had stored a
/// leader's snapshot and before it removed its log. No entry of such a log counts.
inline bool is_replaced(const EntriesSummary& log, LogPosition snapshot) {
  if (snapshot.index < log.entries.first || log.entries.last < snapshot.index) return false;
  Term term = {};
  for (const LogPosition& start : log.term_starts)
    if (start.index <= snapshot.index) term = start.term;
  return term != snapshot.term;
}

}  // namespace proa
