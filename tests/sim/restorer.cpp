#include "tests/sim/restorer.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace proa::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kRestorerTag = 0x6000000;
constexpr Duration kSuspendedMax = 20s;
constexpr std::array<Duration, 4> kInterruptionDelaysMax = {1ms, 10ms, 100ms, 1s};
constexpr Duration kStallMax = 3s;
constexpr Duration kCutMax = 4s;
constexpr int kElectionTimeoutsBeforeRepetition = 4;

enum class Interruption : std::uint8_t { none, crash_at_sync, crash, cut_off };
constexpr std::array<std::uint64_t, 4> kInterruptionWeights = {2, 1, 2, 3};

/// Reads the bytes of a state.
class StateSource final : public ByteSource {
 public:
  explicit StateSource(std::vector<std::byte> bytes) : bytes_(std::move(bytes)) {}

  Result<std::size_t> read(std::span<std::byte> buffer) override {
    const std::size_t count = std::min(buffer.size(), bytes_.size() - read_);
    std::copy_n(bytes_.begin() + static_cast<std::ptrdiff_t>(read_), count, buffer.begin());
    read_ += count;
    return count;
  }

 private:
  std::vector<std::byte> bytes_;
  std::size_t read_ = 0;
};

}  // namespace

std::optional<Appended> state_of(const testing::SimCluster& cluster, std::size_t server) {
  const auto* fsm = static_cast<const AppendFsm*>(cluster.fsm(server));
  return fsm == nullptr ? std::nullopt : std::optional{fsm->state()};
}

void Restorer::start() {
  if (options_.works) order_later();
}

void Restorer::order_later() {
  random_.begin("order");
  const Duration pause = random_.down_from(options_.pause_max);
  cluster_.scheduler().after(pause, kRestorerTag, [this] { order(); });
}

void Restorer::order() {
  if (stopped_) return;
  random_.resume("order");
  const auto leader = cluster_.leader();
  if (leader && !open_) restore(random_.percent(95) ? *leader : random_.below(cluster_.size()));
  order_later();
}

void Restorer::restore(std::size_t at) {
  Raft* raft = cluster_.raft(at);
  if (raft == nullptr) return;
  const Open call{.server = at, .state = oracle_.new_restore(), .is_repetition = stopped_};
  open_ = call;
  std::vector<std::byte> bytes = AppendFsm::snapshot_of(call.state, options_.ballast_bytes);
  SnapshotMeta meta;
  meta.size = bytes.size();
  // The index may be before or after the end of the log, as for a snapshot of another cluster.
  const testing::Invariants& invariants = cluster_.invariants();
  const LogIndex last =
      options_.are_interrupted ? invariants.shadow(at).commit : invariants.last_committed();
  meta.last.index = {random_.below(last.value + 100)};
  cluster_.invariants().restore_asked(at);
  raft->restore(meta, std::make_unique<StateSource>(std::move(bytes)))
      .then([this, call, process = cluster_.incarnation(at)](Result<void> result) {
        if (cluster_.runs(call.server, process)) ended(call, result);
      });
}

void Restorer::ended(const Open& call, const Result<void>& result) {
  open_.reset();
  if (!result) {
    ++(result.error().outcome == Outcome::unknown ? counters_.outcome_unknown : counters_.refused);
    oracle_.restore_failed(call.state, result.error());
    if (!call.is_repetition || result.error().code != Errc::busy || !is_stuck(call.server)) return;
    ++counters_.stuck;
    return cluster_.scheduler().stop_after(0);
  }
  if (cluster_.invariants().restore_under_way()) {
    cluster_.invariants().violated("acknowledged: a restore, before a majority has its state");
  }
  ++counters_.restored;
  oracle_.restore_acknowledged(call.state);
  if (!options_.are_interrupted) return nemesis_.resume();
  --counters_.interrupted;
  if (!call.is_repetition) return;
  must_repeat_ = false;
  ++counters_.repeated;
}

void Restorer::server_crashed(std::size_t server) {
  if (open_ && open_->server == server) open_.reset();
}

/// A majority can replicate the state before anything deposes the leader. Delayed messages could
/// bring a newer term.
bool Restorer::majority_can_follow(std::size_t leader) const {
  const testing::ServerShadow& leads = cluster_.invariants().shadow(leader);
  std::size_t followers = 0;
  for (std::size_t server = 0; server < cluster_.size(); ++server) {
    const testing::ServerShadow& shadow = cluster_.invariants().shadow(server);
    if (leads.hard_state.term < shadow.hard_state.term) return false;
    const testing::SimRuntime* runtime = cluster_.runtime(server);
    if (runtime == nullptr || runtime->is_paused()) continue;
    if (leads.latest.has_vote(shadow.id)) ++followers;
  }
  return followers >= leads.latest.quorum() && !cluster_.any_cut();
}

bool Restorer::may_take_effect(std::size_t server, LogIndex last) {
  if (!open_) {
    cluster_.invariants().violated("not executed: a leader stores a restore that has ended");
    return false;
  }
  const Appended state = open_->state;
  if (options_.are_interrupted) {
    ++counters_.interrupted;  // until it is acknowledged
    if (!stopped_) interrupt(server);
  } else {
    if (!majority_can_follow(server)) return false;
    nemesis_.suspend(kSuspendedMax);
  }
  oracle_.restore_stored(state, last);
  return true;
}

/// Few faults of the nemesis would meet the short time in which a restore spreads.
void Restorer::interrupt(std::size_t leader) {
  testing::Choices& random = interruptions_;
  random.begin("interruption");
  const auto how = static_cast<Interruption>(random.weighted(kInterruptionWeights));
  const auto kind = random.percent(50) ? testing::Crash::power : testing::Crash::process;
  const Duration delay =
      random.up_to(kInterruptionDelaysMax[random.below(kInterruptionDelaysMax.size())]);
  for (std::size_t server = 0; server < cluster_.size(); ++server) {
    testing::SimDisk& disk = cluster_.disk(server);  // stalls add up on an idle one
    if (random.percent(30) && !disk.stalls()) disk.stall_next_sync(random.up_to(kStallMax));
  }
  if (how == Interruption::none) return;
  if (how == Interruption::crash_at_sync)
    return cluster_.crash_at_sync(leader, random.percent(50), kind);
  cluster_.scheduler().after(delay, kRestorerTag, [this, leader, how, kind] {
    if (stopped_) return;
    how == Interruption::crash ? cluster_.crash(leader, kind) : cut_off(leader);
  });
}

void Restorer::cut_off(std::size_t leader) {
  interruptions_.begin("cut");
  cluster_.tell(testing::Happening::fault, leader, "is cut off in a restore");
  for (std::size_t other = 0; other < cluster_.size(); ++other) {
    if (other == leader || !interruptions_.percent(80)) continue;
    cluster_.cut(leader, other, testing::CutMode::drop);
    cluster_.cut(other, leader, testing::CutMode::drop);
  }
  cluster_.scheduler().after(interruptions_.up_to(kCutMax), kRestorerTag,
                             [this] { cluster_.heal_links(); });
}

void Restorer::stop() {
  stopped_ = true;
  must_repeat_ = options_.are_interrupted && (counters_.interrupted > 0 || open_);
  if (!must_repeat_) return;
  const testing::SimClusterOptions& options = cluster_.options();
  repeat_after(
      options.request_limit + options.config.election_timeout * kElectionTimeoutsBeforeRepetition,
      {});
}

/// `led` is the term of the leader at the previous attempt.
void Restorer::repeat_after(Duration pause, Term led) {
  cluster_.scheduler().after(pause, kRestorerTag, [this, led] {
    if (!must_repeat_) return;
    const auto leader = cluster_.leader();
    const Term term = leader ? cluster_.invariants().shadow(*leader).led : Term{};
    repeat_after(cluster_.options().config.election_timeout, term);
    if (!leader || term != led || open_ || !has_heard_from_all(*leader)) return;
    random_.begin("repetition");
    restore(*leader);
  });
}

/// Otherwise the new index may not be after all logs. The leader has led for an election timeout.
bool Restorer::has_heard_from_all(std::size_t leader) const {
  return std::ranges::all_of(cluster_.raft(leader)->status().peers, [&](const PeerProgress& peer) {
    return !cluster_.number_of(peer.id) ||
           peer.last_contact_age < cluster_.options().config.election_timeout;
  });
}

/// The documented limit: the voters without the state of a lost restore are no majority.
bool Restorer::is_stuck(std::size_t leader) const {
  const Configuration& members = cluster_.invariants().shadow(leader).latest;
  std::size_t followers = 0;
  bool has_lost_restore = false;
  for (std::size_t server = 0; server < cluster_.size(); ++server) {
    const std::optional<Appended> state = state_of(cluster_, server);
    if (!state || !members.has_vote(cluster_.server(server).id)) continue;
    const bool differs = oracle_.is_in_doubt(*state) && state != state_of(cluster_, leader);
    has_lost_restore = has_lost_restore || differs;
    if (!differs) ++followers;
  }
  return has_lost_restore && followers < members.quorum();
}

}  // namespace proa::sim
