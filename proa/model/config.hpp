#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "proa/base/ids.hpp"
#include "proa/base/logger.hpp"
#include "proa/base/metrics_sink.hpp"
#include "proa/base/result.hpp"
#include "proa/base/time.hpp"

namespace proa {

class ResponseCodec;  // proa/port/response_codec.hpp

/// The part of Config that Raft::reload changes in a running node.
struct ReloadableConfig {
  std::uint64_t trailing_logs = 10240;  ///< entries kept in the log after a snapshot; may be 0
  /// At least 5 ms. The check whether a snapshot is due comes after one to two times this time.
  Duration snapshot_interval = std::chrono::seconds{120};
  std::uint64_t snapshot_threshold = 8192;  ///< a snapshot is due after so many entries; may be 0
  /// At least 5 ms. For so long after it has heard a leader, a server also refuses its vote.
  Duration heartbeat_timeout = std::chrono::milliseconds{1000};
  Duration election_timeout = std::chrono::milliseconds{1000};  ///< at least heartbeat_timeout
  /// A snapshot is also due after so many bytes of log, give or take an eighth, without a wait for
  /// snapshot_interval. At most this threshold stays in the log behind it. 0: one sixteenth of the
  /// disk, 1 GiB if its size is unknown.
  std::uint64_t snapshot_threshold_bytes = 0;
  friend bool operator==(const ReloadableConfig&, const ReloadableConfig&) = default;
};

bool checks_snapshots_by_default();  ///< in a debug build without PROA_TESTS

/// Settings of one node. Those that hashicorp/raft has too have its bounds and, except for
/// append_entries_max (64 there), its defaults.
struct Config : ReloadableConfig {
  int protocol_version = 3;  ///< must be 3; messages of older versions are still decoded
  ServerId local_id = {};    ///< must not be empty

  /// A leader that hears from no majority for so long steps down; 5 ms .. heartbeat_timeout.
  /// An idle leader sends something after twice commit_timeout or a fifth of heartbeat_timeout,
  /// whichever is shorter. Keep the lease well above that time.
  Duration leader_lease_timeout = std::chrono::milliseconds{500};
  bool pre_vote_disabled = false;  ///< then new servers do not notice a member that ran alone
  /// Votes even without any configuration, as hashicorp/raft does. A server that lost its disk can
  /// then vote twice in a term; see docs/compatibility.md before turning it on.
  bool vote_before_configuration = false;
  /// A server that starts as the only member of its cluster, at its listed address, begins its
  /// election at once.
  bool lead_at_once_if_alone = false;

  /// At least 1 ms. An idle follower gets AppendEntries after one to two times this time. They
  /// carry the commit index, so a follower may apply an entry that much later than the leader.
  Duration commit_timeout = std::chrono::milliseconds{50};
  std::size_t append_entries_max = 1024;                ///< entries per AppendEntries, 1 .. 1024
  std::size_t append_bytes_max = std::size_t{1} << 20;  ///< bytes per AppendEntries; one entry fits
  std::size_t apply_entries_max = 1024;                 ///< per Fsm::apply, 1 .. 65536
  /// A leader applies and answers a command once a majority has synced it, also if its own disk has
  /// not. It takes no proposals while 16 MiB are not synced here. After a crash its log may lack
  /// commands that it has answered, and that Fsm::durable_index covers.
  bool apply_before_sync = false;
  /// Under a steady load a leader may send commands to a majority first, if it measures that this
  /// commits more. The other voters get them within 4 ms unless the loop is blocked, and sync
  /// several rounds at once. If the leader fails meanwhile, fewer servers can win the election,
  /// which then takes longer.
  bool majority_first = true;

  /// Proposals that may wait in the queue; one more fails with Errc::busy. A leader also stops
  /// taking proposals from the queue while this many of its entries are not applied on this server,
  /// or entries of inbox_bytes_max are not durable here: a majority may be faster than its own disk
  /// or state machine. So the entries that it has taken use at most about twice the limits, besides
  /// the proposals that wait. The queue also takes so many reads of each kind.
  std::size_t inbox_requests_max = 65536;
  std::size_t inbox_bytes_max = std::size_t{256} << 20;
  /// Beyond it: Errc::command_too_large, also if inbox_bytes_max or the transport allows less. A
  /// follower forwards at most 64 MiB. 1 .. 256 MiB.
  std::size_t command_bytes_max = std::size_t{64} << 20;
  std::size_t tail_cache_bytes_max = std::size_t{16} << 20;  ///< durable entries still needed

  /// A follower sends commands, barriers, reads and changes of the configuration to the leader,
  /// over the same port, and looks for one for leader_wait. Set it on every server: leaders without
  /// it, and those of hashicorp/raft, refuse with Errc::unsupported_by_leader. At most
  /// inbox_requests_max and inbox_bytes_max wait for the leader, then Errc::busy.
  bool forward_to_leader = false;
  /// How long requests of a follower look for a leader that takes them, with forward_to_leader.
  Duration leader_wait = std::chrono::seconds{10};
  /// With it and forward_to_leader, a command of a follower completes as soon as the leader has
  /// applied it, with the leader's response, however far behind this server is. Set it on every
  /// server. nullptr: it completes once this server has applied it, with its own response.
  std::shared_ptr<ResponseCodec> responses = {};
  /// A text for the clients of this server while it leads, such as the address where it serves
  /// them; at most 1 KiB. Other servers that publish a text tell it with Status::leader_published
  /// and Error::leader_published.
  std::string published = {};

  bool no_snapshot_restore_on_start = false;  ///< unless its state may be missing
  bool restore_committed_logs = false;  ///< apply up to the commit index hint before create returns
  bool shutdown_on_remove = true;  ///< a leader stops once its removal or demotion is committed
  /// How long a server that stops waits for a snapshot that a threshold has begun; may be 0. Then
  /// further writes to its sink fail with Errc::shutdown, and the log keeps its entries.
  Duration shutdown_snapshot_wait = Duration::max();

  std::shared_ptr<Logger> logger = std::make_shared<NullLogger>();
  std::shared_ptr<MetricsSink> metrics = std::make_shared<NullMetricsSink>();
  /// Finds a Fsm::Snapshot that refers to state which apply changes. Each snapshot is also taken
  /// and written on the fsm lane, where no command runs meanwhile. If the bytes of both differ, the
  /// log gets an error.
  bool check_snapshots = checks_snapshots_by_default();
};

/// Checks the rules of hashicorp/raft's ValidateConfig in the same order, then the other fields.
/// Errors: invalid_config; the detail names the field, the value and the bound.
Result<void> validate(const Config& config);

}  // namespace proa
