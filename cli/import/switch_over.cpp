#include <chrono>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "cli/import/imports.hpp"
#include "cli/import/stream_follower.hpp"
#include "kv/integer.hpp"

// finish_following of imports.hpp.

namespace proa::cli {
namespace {

using SwitchClock = std::chrono::steady_clock;

/// A follower that commits nothing for so long is taken to be gone.
constexpr Duration kFollowerSilenceMax = std::chrono::seconds{3};
constexpr Duration kFollowerPollPause = std::chrono::milliseconds{20};
/// The writes stop only when the cluster catches up within this time, or after so many rounds.
constexpr Duration kQuickCatchUp = std::chrono::seconds{1};
constexpr int kCatchUpRoundsMax = 10;

/// A source refuses all writes while it has fewer replicas than this setting asks for.
constexpr std::string_view kReplicasMin = "min-replicas-to-write";
constexpr std::string_view kUnreachableReplicas = "1000000";
constexpr std::string_view kReplicaLagMax = "min-replicas-max-lag";  ///< 0 turns the other off
constexpr std::string_view kStopWritersAdvice =
    "; stop all programs that write there, then run: proa import --finish --writers-stopped";

class SwitchOver {
 public:
  SwitchOver(const ImportJob& job, const SourceAddress& source, SourceLink client)
      : job_(job), source_(source), client_(std::move(client)) {}

  Result<void> run(bool writers_are_stopped) {
    if (!writers_are_stopped) {
      PROA_TRY(const std::string before, check_can_stop_writes());
      PROA_TRY(come_close());
      PROA_TRY(stop_writes_and_catch_up(before));
    } else {
      PROA_TRY(catch_up());
    }
    return job_.sender.end(ImportProgress::Phase::finished);
  }

 private:
  Result<resp::ClientReply> configure(const std::vector<std::string_view>& words) {
    PROA_TRY(resp::ClientReply reply, client_.ask(words));
    const bool is_get = words[1] == "GET";
    if (reply.type != resp::ReplyType::error && (!is_get || reply.elements.size() == 2))
      return reply;
    return import_refusal(source_.url() + " refuses CONFIG " + std::string{words[1]} + " " +
                          std::string{words[2]} + ", which stops its writes" +
                          std::string{kStopWritersAdvice});
  }

  /// Changes nothing. Returns the value of kReplicasMin.
  Result<std::string> check_can_stop_writes() {
    PROA_TRY(SourceInfo info, client_.info());
    if (info["role"] != "master") {
      return import_refusal(source_.url() + " is a replica, so it cannot stop the writes of its " +
                            "primary" + std::string{kStopWritersAdvice});
    }
    const std::string version = info["redis_version"];
    if (kv::parse_integer(version.substr(0, version.find('.'))).value_or(0) < 7) {
      return import_refusal(source_.url() + " is older than Redis 7, so nothing stops the writes " +
                            "of its scripts" + std::string{kStopWritersAdvice});
    }
    PROA_TRY(const resp::ClientReply lag, configure({"CONFIG", "GET", kReplicaLagMax}));
    if (lag.elements[1].text == "0") {
      return import_refusal(source_.url() + " cannot stop its writes while " +
                            std::string{kReplicaLagMax} + " is 0; set it to 10");
    }
    PROA_TRY(const resp::ClientReply before, configure({"CONFIG", "GET", kReplicasMin}));
    PROA_TRY(configure({"CONFIG", "SET", kReplicasMin, before.elements[1].text}));
    return before.elements[1].text;
  }

  /// So that the writes are stopped only for a moment.
  Result<void> come_close() {
    for (int round = 0; round < kCatchUpRoundsMax; ++round) {
      const auto began = SwitchClock::now();
      PROA_TRY(catch_up());
      if (SwitchClock::now() - began <= kQuickCatchUp) break;
    }
    return {};
  }

  /// After an error the source takes writes again.
  Result<void> stop_writes_and_catch_up(const std::string& before) {
    const std::string allowed = before == kUnreachableReplicas ? "0" : before;
    job_.display.note("stopping the writes of " + source_.url() + "; to allow them again: " +
                      "CONFIG SET " + std::string{kReplicasMin} + " " + allowed);
    PROA_TRY(configure({"CONFIG", "SET", kReplicasMin, kUnreachableReplicas}));
    Result<void> caught_up = catch_up();
    // Another process may have stopped the writes and finished the import.
    if (caught_up || before == kUnreachableReplicas || is_finished()) return caught_up;
    if (configure({"CONFIG", "SET", kReplicasMin, before})) {
      job_.display.note("the source takes writes again");
    } else {
      job_.display.warning("the source may still refuse writes");
    }
    return caught_up;
  }

  bool is_finished() const {
    const ImportProgress& known = job_.sender.overtaken_by().value_or(job_.sender.committed());
    return known.phase == ImportProgress::Phase::finished;
  }

  /// Returns when the cluster has all that the source has now.
  Result<void> catch_up() {
    PROA_TRY(SourceInfo info, client_.info());
    const auto offset = kv::parse_integer(info["master_repl_offset"]);
    if (!offset || *offset < 0) return import_refusal(source_.url() + " does not tell its offset");
    const std::string followed = job_.sender.committed().identity;
    if (followed != info["master_replid"] && followed != info["master_replid2"]) {
      return import_refusal(source_.url() +
                            " has restarted, or is not the server that the cluster follows; name "
                            "that server, or begin anew with --flush");
    }
    const auto has_arrived = [&] {
      const ImportProgress& progress = job_.sender.committed();
      return progress.identity == info["master_replid"] &&
             progress.offset >= static_cast<std::uint64_t>(*offset);
    };
    moved_at_ = SwitchClock::now();
    while (!has_arrived()) {
      const std::uint64_t before = job_.sender.committed().offset;
      PROA_TRY(follower_ ? follower_->step() : watch_follower());
      if (job_.sender.committed().offset != before) moved_at_ = SwitchClock::now();
      if (follower_ && job_.sender.committed().identity != info["master_replid"])
        return import_refusal(source_.url() + " has had a failover; run this command again");
      if (SwitchClock::now() - moved_at_ > kFollowerSilenceMax + job_.patience)
        return import_refusal("the last writes of the source do not arrive; see its log");
    }
    return {};
  }

  /// Waits a moment for the process that follows, and replaces it if it does nothing.
  Result<void> watch_follower() {
    const std::uint64_t before = job_.sender.committed().offset;
    std::this_thread::sleep_for(kFollowerPollPause);
    PROA_TRY(const ImportState state, job_.sender.look());
    if (!state.problem.empty()) return cannot_go_on(state.progress, state.problem);
    if (state.progress.phase != ImportProgress::Phase::following)
      return import_refusal("another proa import has ended or replaced this import; see --status");
    if (state.progress.offset != before || SwitchClock::now() - moved_at_ < kFollowerSilenceMax)
      return {};
    Result<void> taken = take_over();
    return job_.sender.overtaken_by() ? Result<void>{} : taken;
  }

  Result<void> take_over() {
    job_.display.note("no process follows the source; fetching its last writes");
    const ImportProgress& progress = job_.sender.committed();
    PROA_TRY(ImportFile spool, ImportFile::temporary(job_.spool, "the writes of " + source_.url()));
    PROA_TRY(SourceLink link, SourceLink::open(source_));
    PROA_TRY(const SyncStart start, link.sync({progress.identity, progress.offset}));
    if (start.is_full) return needs_full_sync(source_.url());
    PROA_TRY(take_over_stream(job_.sender, source_, start));
    receiver_ = std::make_unique<StreamReceiver>(StreamReceiver::Parts{
        source_, std::move(link), start.position, std::move(spool), job_.patience});
    follower_.emplace(*receiver_, job_.sender, job_.display);
    return {};
  }

  const ImportJob& job_;
  const SourceAddress& source_;
  SourceLink client_;
  SwitchClock::time_point moved_at_ = {};
  std::unique_ptr<StreamReceiver> receiver_ = {};
  std::optional<StreamFollower> follower_ = {};
};

}  // namespace

Result<void> finish_following(const ImportJob& job, const SourceAddress& source,
                              bool writers_are_stopped) {
  auto client = SourceLink::open(source);
  if (!client && client.error().code == Errc::peer_unreachable) {
    std::string& detail = client.error().detail;
    detail =
        "the last writes of the source cannot be fetched: " + detail.substr(0, detail.rfind("; ")) +
        "; if it is gone for good, use the cluster with the data that it has: proa import "
        "--abort";
  }
  if (!client) return fail(std::move(client).error());
  return SwitchOver{job, source, *std::move(client)}.run(writers_are_stopped);
}

}  // namespace proa::cli
