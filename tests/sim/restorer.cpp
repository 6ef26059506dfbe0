#include "tests/sim/restorer.hpp"

#include <algorithm>
#include <utility>

namespace proa::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kRestorerTag = 0x6000000;
constexpr Duration kSuspendedMax = 20s;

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
  if (leader && !at_) restore(random_.percent(95) ? *leader : random_.below(cluster_.size()));
  order_later();
}

void Restorer::restore(std::size_t at) {
  Raft* raft = cluster_.raft(at);
  if (raft == nullptr) return;
  at_ = at;
  const Appended state = oracle_.new_restore();
  std::vector<std::byte> bytes = AppendFsm::snapshot_of(state, options_.ballast_bytes);
  SnapshotMeta meta;
  meta.size = bytes.size();
  // The index may be before or after the end of the log, as for a snapshot of another cluster.
  const LogIndex last = cluster_.invariants().last_committed();
  meta.last.index = {random_.below(last.value + 100)};
  cluster_.invariants().restore_asked(at);
  raft->restore(meta, std::make_unique<StateSource>(std::move(bytes)))
      .then([this, at, state, process = cluster_.incarnation(at)](Result<void> result) {
        if (cluster_.runs(at, process)) ended(state, result);
      });
}

void Restorer::ended(const Appended& state, const Result<void>& result) {
  at_.reset();
  if (result) {
    if (cluster_.invariants().restore_under_way()) {
      cluster_.invariants().violated("acknowledged: a restore, before a majority has its state");
    }
    ++counters_.restored;
    oracle_.knows(state.count);
    return nemesis_.resume();
  }
  ++(result.error().outcome == Outcome::unknown ? counters_.outcome_unknown : counters_.refused);
  oracle_.restore_failed(state, result.error());
}

void Restorer::server_crashed(std::size_t server) {
  if (at_ == server) at_.reset();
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
  if (!majority_can_follow(server)) return false;
  nemesis_.suspend(kSuspendedMax);
  oracle_.replaced_up_to(last);
  return true;
}

}  // namespace proa::sim
