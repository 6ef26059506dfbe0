#include "proa/testing/check/detail/resources.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "proa/driver/apply/read_ahead.hpp"
#include "proa/driver/callers/calls.hpp"
#include "proa/driver/callers/inbox.hpp"
#include "proa/driver/callers/queries.hpp"
#include "proa/driver/peers/peer_link.hpp"
#include "proa/driver/rounds/proposal_batcher.hpp"
#include "proa/store/wal/wal_format.hpp"
#include "proa/store/wal/wal_spares.hpp"
#include "proa/testing/sim/disk_layout.hpp"

namespace proa::testing {
namespace {

constexpr std::size_t kChannels = 3;
/// Writes of term and vote have no entries. A slow disk may have one waiting for each election.
constexpr std::size_t kWritesWithoutEntriesMax = 64;
/// A snapshot, a restore, an installation, and a batch that waits for a read of the log.
constexpr std::size_t kFsmTasksMax = 4;
/// After a lost connection its requests stay open here while the next connection brings more.
constexpr std::size_t kConnectionsMax = 4;
/// One being taken, one from a leader, one from a user's restore.
constexpr std::size_t kUnfinishedSnapshotsMax = 3;
/// Temporary files are a copy of the log's tail, the record of a failed sync, the next version of
/// the stable file, and a test file in the snapshot directory. At most two exist at a time.
constexpr std::size_t kTemporaryFilesMax = 2;

struct Limited {
  const char* what = "";
  std::size_t held = 0;
  std::size_t most = 0;
};

std::optional<std::string> first_beyond(std::span<const Limited> all) {
  const auto found =
      std::find_if(all.begin(), all.end(), [](const Limited& at) { return at.held > at.most; });
  if (found == all.end()) return std::nullopt;
  return std::to_string(found->held) + " " + found->what + ", at most " +
         std::to_string(found->most);
}

/// No run reaches it, and sums of it do not wrap around.
std::size_t reachable(std::size_t limit) { return std::min(limit, std::size_t{1} << 40); }

/// The limit for calls of all kinds together.
std::size_t calls_max(const Config& config) {
  const driver::InboxLimits limits{.waiting_calls = reachable(config.inbox_requests_max)};
  return 5 * limits.waiting_calls + 2 * limits.change_calls + limits.transfer_calls +
         limits.snapshot_calls + limits.restore_calls;
}

/// One more round may be accepted while the inbox is just below its limit.
std::size_t with_a_round(std::size_t limit) { return 2 * reachable(limit); }

/// Memory for entries, including their overhead.
std::size_t entry_bytes_max(const Config& config) {
  constexpr std::size_t kPerEntry = 512;
  return with_a_round(config.inbox_bytes_max) + with_a_round(config.inbox_requests_max) * kPerEntry;
}

}  // namespace

std::optional<std::string> beyond_limits(const driver::ResourceUse& held, const Config& config,
                                         const ResourceBasis& basis) {
  const std::size_t durable_bytes = held.log_cache_bytes - held.undurable_bytes;
  // Durable entries may stay in memory only within the limit of the cache.
  const std::size_t tail_max = durable_bytes == 0 ? SIZE_MAX : config.tail_cache_bytes_max;
  const std::size_t on_a_link =
      basis.window_requests ? kChannels * *basis.window_requests : SIZE_MAX;
  const std::size_t from_others =
      basis.window_requests ? kConnectionsMax * basis.servers * on_a_link : SIZE_MAX;
  // Committed commands of a follower: those being applied, and the next batch.
  const std::size_t forwarded =
      config.forward_to_leader ? 2 * reachable(config.apply_entries_max) : 0;
  return first_beyond(std::array{
      Limited{"proposals in the inbox", held.inbox_proposals, config.inbox_requests_max},
      Limited{"bytes of proposals in the inbox", held.inbox_bytes, config.inbox_bytes_max},
      Limited{"calls in the inbox", held.inbox_calls, calls_max(config)},
      Limited{"entries that are taken up and not answered", held.open_waiters,
              with_a_round(config.inbox_requests_max) + driver::kChangesInLogMax + forwarded},
      Limited{"rounds that are not committed", held.open_rounds,
              driver::ProposalBatcher::kOpenRoundsMax},
      Limited{"open calls", held.open_calls, driver::kOpenCallsMax + 1},
      Limited{"queries with the state machine", held.running_queries, driver::Queries::kBatchMax},
      Limited{"callers that wait for an index", held.applied_waits, 2 * driver::kOpenCallsMax},
      Limited{"callers that wait for a leader", held.leader_waits, driver::kOpenCallsMax},
      Limited{"bytes in the tail, durable ones among them", held.log_cache_bytes, tail_max},
      Limited{"bytes of entries that are not durable", held.undurable_bytes,
              entry_bytes_max(config)},
      Limited{"writes that wait for the log", held.waiting_writes,
              held.undurable_entries + kWritesWithoutEntriesMax},
      Limited{"tasks that wait for the state machine", held.fsm_tasks, kFsmTasksMax},
      Limited{"parts of the log that are read ahead", held.parts_read_ahead,
              driver::ReadAhead::kPartsMax},
      Limited{"open requests of other servers", held.open_requests, from_others},
      Limited{"links to other servers", held.links, 2 * basis.servers},
      Limited{"unanswered requests on a link", held.requests_on_a_link, on_a_link},
  });
}

KeptFiles kept_on(const SimDisk& disk) {
  KeptFiles kept;
  const std::string log = std::string(kLogDirectory) + "/";
  const std::string snapshots = std::string(kSnapshotDirectory) + "/snapshots/";
  disk.for_each_file([&](const std::string& path, const SimInode&) {
    if (path.starts_with(snapshots)) {
      // The directory of a snapshot always has this file.
      if (path.ends_with(".tmp/meta.json")) return void(++kept.unfinished_snapshots);
      if (path.ends_with("/meta.json")) return void(++kept.snapshots);
      if (path.find('/', snapshots.size()) == std::string::npos) ++kept.temporary_files;
    } else if (path.starts_with(log)) {
      const std::string name = path.substr(log.size());
      if (name.ends_with(".spare")) return void(++kept.spare_segments);
      if (name.ends_with(".damaged")) return;  // of the one log that was set aside
      if (!store::parse_segment_name(name)) ++kept.temporary_files;
    } else if (path != kStableFile) {
      ++kept.temporary_files;
    }
  });
  return kept;
}

std::optional<std::string> DiskLimits::check(const KeptFiles& kept, const ResourceBasis& basis) {
  // One more segment may be in preparation.
  const std::size_t spares_max = store::SpareSegments::kReadyMax + 1;
  const auto beyond = [&](std::size_t extra) {
    return first_beyond(std::array{
        Limited{"snapshots on disk", any_snapshots_ ? 0 : kept.snapshots,
                basis.snapshots_retained + extra},
        Limited{"unfinished snapshots on disk", kept.unfinished_snapshots,
                kUnfinishedSnapshotsMax + extra},
        Limited{"spare segments on disk", kept.spare_segments, spares_max + extra},
        Limited{"temporary files on disk", kept.temporary_files, kTemporaryFilesMax + extra},
    });
  };
  if (!beyond(0)) extra_ = 0;
  return beyond(extra_);
}

}  // namespace proa::testing
