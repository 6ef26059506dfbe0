#include "tests/redis/campaign_restores.hpp"

#include <format>
#include <memory>
#include <utility>

#include "kv/test_entries.hpp"

namespace proa::redis {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kRestoreTag = 0x7000002;
constexpr Duration kRestoreEvery = 3s;
constexpr Duration kInterruptionMax = 30ms;  ///< after the leader begins to store the backup
constexpr std::uint64_t kIncrementsMax = 1'000'000;
constexpr std::size_t kClient = 99;

std::string value_of(std::uint64_t restore) { return std::to_string(restore * kIncrementsMax); }

/// WATCH compares the index of a key's last change, so each backup has another one.
class Backup final : public ByteSource {
 public:
  Backup(std::uint64_t number, const std::vector<std::string>& keys)
      : bytes_(bytes_of(number, keys)), source_(bytes_) {}

  Result<std::size_t> read(std::span<std::byte> buffer) override { return source_.read(buffer); }
  std::size_t size() const { return bytes_.size(); }

 private:
  static std::string bytes_of(std::uint64_t number, const std::vector<std::string>& keys) {
    kv::Store store;
    const std::string value = value_of(number);
    for (const std::string& key : keys) {
      const std::string line = std::format("SET {} {}", key, value);
      PROA_ASSERT(kv::apply_entry(store, kv::batch_of_lines({line}), number).has_value());
    }
    return kv::snapshot_of(store);
  }

  std::string bytes_;
  kv::StringSource source_;
};

}  // namespace

CampaignRestores::CampaignRestores(testing::SimCluster& cluster, Random& random,
                                   CampaignFaults& faults, std::vector<std::string> keys)
    : cluster_(cluster), random_(random), faults_(faults), keys_(std::move(keys)) {}

void CampaignRestores::start() {
  cluster_.invariants().allow_lost_restores();
  cluster_.on_restore([this](std::size_t leader, LogIndex) {
    if (is_stopped_ || !random_.percent(25)) return true;
    cluster_.scheduler().after(draw_time(random_, kInterruptionMax), kRestoreTag,
                               [this, leader] { faults_.hit(leader); });
    return true;
  });
  restore_later();
}

void CampaignRestores::restore_later() {
  cluster_.scheduler().after(draw_time(random_, 2 * kRestoreEvery), kRestoreTag, [this] {
    if (is_stopped_) return;
    restore();
    restore_later();
  });
}

void CampaignRestores::restore() {
  const std::uint64_t number = ++last_;
  const std::optional<std::size_t> leader = cluster_.leader();
  if (!leader) return;
  restores_[number] = {.called = cluster_.scheduler().now()};
  auto backup = std::make_unique<Backup>(number, keys_);
  SnapshotMeta meta{.last = {.index = {number}}, .size = backup->size()};
  meta.configuration.configuration.level = kv::kLevel;
  cluster_.invariants().restore_asked(*leader);
  cluster_.raft(*leader)
      ->restore(meta, std::move(backup))
      .then([this, number, at = *leader,
             process = cluster_.incarnation(*leader)](const Result<void>& done) {
        if (!cluster_.runs(at, process)) return;
        if (done) restores_[number].answered = cluster_.scheduler().now();
        if (!done && done.error().outcome == Outcome::not_executed) restores_.erase(number);
        if (!done && done.error().code == Errc::busy) last_busy_ = number;
      });
}

bool CampaignRestores::is_last_acknowledged() const {
  const auto last = restores_.find(last_);
  return last != restores_.end() && last->second.answered;
}

/// A restore with an unknown outcome has no effect once a later one is acknowledged.
bool CampaignRestores::may_have_run_since(Instant since) const {
  if (restores_.empty()) return false;
  return since <= restores_.rbegin()->second.answered.value_or(Instant::never());
}

void CampaignRestores::report(ClientHistory& history, CampaignTally& tally) const {
  for (const auto& [number, restore] : restores_) {
    ++(restore.answered ? tally.restores : tally.restores_interrupted);
    for (const std::string& key : keys_) {
      history.add({.kind = testing::Operation::Kind::write,
                   .client = kClient,
                   .key = key,
                   .input = value_of(number),
                   .called = restore.called,
                   .answered = restore.answered});
    }
  }
}

}  // namespace proa::redis
