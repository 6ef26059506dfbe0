#pragma once

#include <cstddef>

namespace proa::driver {

/// How much a server holds in memory at one moment, of everything that has a limit. Values are
/// counts unless their name says bytes.
struct ResourceUse {
  // In the inbox.
  std::size_t inbox_proposals = 0;
  std::size_t inbox_bytes = 0;  ///< of the proposals
  std::size_t inbox_calls = 0;
  // Taken from the inbox.
  std::size_t open_waiters = 0;  ///< PendingEntries::size()
  std::size_t open_rounds = 0;   ///< uncommitted rounds of proposals
  std::size_t open_calls = 0;    ///< with queries
  std::size_t running_queries = 0;
  std::size_t applied_waits = 0;
  std::size_t leader_waits = 0;
  // The log.
  std::size_t log_cache_bytes = 0;
  std::size_t undurable_bytes = 0;  ///< of these
  std::size_t undurable_entries = 0;
  std::size_t waiting_writes = 0;  ///< LogWriter::waiting()
  std::size_t fsm_tasks = 0;       ///< Applier::fsm_tasks()
  // Other servers.
  std::size_t open_requests = 0;  ///< from them, without an answer yet
  std::size_t links = 0;
  std::size_t requests_on_a_link = 0;  ///< unanswered, on the link with most of them
  // For the state machine.
  std::size_t parts_read_ahead = 0;
};

}  // namespace proa::driver
