#include "proa/node/detail/find_cluster.hpp"

#include "proa/driver/log/read_entries.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa {

Result<std::optional<ClusterAt>> find_cluster(const LogStore& logs, const IndexRange& log) {
  constexpr std::size_t kReadBytes = std::size_t{4} << 20;
  for (LogIndex at = previous(log.first); at < log.last;) {
    PROA_TRY(const EntryView entries,
             driver::read_entries(logs, {.first = next(at), .last = log.last}, kReadBytes));
    PROA_TRY(const EntriesSummary summary, wire::summarize(entries, at));
    if (summary.cluster) return summary.cluster;
    at = entries.last_index();
  }
  return std::optional<ClusterAt>{};
}

}  // namespace proa
