// State machines with a disk of their own, and with digests.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "proa/port/read_all.hpp"
#include "proa/port/value_fsm.hpp"
#include "proa/testing/cluster.hpp"
#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::testing {
namespace {

/// Keeps a sum and the index of its last command in one file, or by mistake in two.
template <bool kInTwoFiles>
class StoredSum final : public Fsm {
 public:
  explicit StoredSum(std::shared_ptr<FsmDisk> disk) : disk_(std::move(disk)) {
    const std::string file = disk_->read("sum").value_or("0 0");
    sum_ = std::stoll(file);
    index_ = {std::stoull(kInTwoFiles ? disk_->read("index").value_or("0")
                                      : file.substr(file.find(' ')))};
  }

  void apply(std::span<const Committed> batch, Responses&) override {
    for (const Committed& entry : batch)
      sum_ += as_int64(entry.command).value_or(0);
    store(batch.back().index);
  }
  Result<std::unique_ptr<Snapshot>> snapshot() override {
    return std::make_unique<Written>(bytes_of(sum_));
  }
  Result<void> restore(ByteSource& source) override { return restore(source, {}); }
  Result<void> restore(ByteSource& source, LogIndex last) override {
    PROA_TRY(const auto bytes, read_all(source, sizeof sum_));
    sum_ = as_int64(bytes).value_or(0);
    store(last);
    disk_->sync();
    return {};
  }
  LogIndex durable_index() const override { return index_; }

 private:
  struct Written final : Snapshot {
    explicit Written(SharedBytes state) : bytes(std::move(state)) {}
    Result<void> write_to(SnapshotSink& sink) override { return sink.write(bytes); }
    SharedBytes bytes;
  };

  void store(LogIndex index) {
    index_ = index;
    disk_->write("sum", std::to_string(sum_) + " " + to_string(index));
    if (kInTwoFiles) disk_->write("index", to_string(index));
    if (index.value % 4 == 0) disk_->sync();
  }

  std::shared_ptr<FsmDisk> disk_;
  std::int64_t sum_ = 0;
  LogIndex index_ = {};
};

template <class F>
struct AddsOnDisk : Workload {
  std::shared_ptr<Fsm> make_fsm() override { return make_fsm_on(std::make_shared<FsmDisk>()); }
  std::shared_ptr<Fsm> make_fsm_on(const std::shared_ptr<FsmDisk>& disk) override {
    return std::make_shared<F>(disk);
  }
  SharedBytes next_command(Choices& random) override {
    return bytes_of(static_cast<std::int64_t>(1 + random.below(9)));
  }
};

TEST(OwnDisk, MayBeLostSetBackOrSwapped) {
  CoverageCounts sum;
  std::uint64_t starts_from_disk = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    AddsOnDisk<StoredSum<false>> workload;
    Cluster cluster{workload, {.preset = Preset::dying_disks}, seed};
    const std::optional<Finding> finding = cluster.run();
    ASSERT_FALSE(finding) << to_string(*finding);
    const Invariants& checks = cluster.machinery().invariants();
    starts_from_disk += checks.counters().starts_from_own_storage;
    for (std::size_t condition = 0; condition < kSometimes; ++condition)
      sum.sometimes[condition] += checks.coverage().counts().sometimes[condition];
  }
  EXPECT_GT(starts_from_disk, 0U);
  for (const Sometimes trouble :
       {Sometimes::fsm_disk_lost, Sometimes::fsm_disk_set_back, Sometimes::fsm_disk_swapped})
    EXPECT_GT(sum.sometimes[static_cast<std::size_t>(trouble)], 0U) << name_of(trouble);
}

TEST(OwnDisk, WithStateAndIndexInTwoFilesIsFound) {
  const auto explored =
      explore<AddsOnDisk<StoredSum<true>>>({.preset = Preset::dying_disks}, {.count = 10});
  ASSERT_TRUE(explored.finding);
  EXPECT_THAT(explored.finding->what, ::testing::HasSubstr("started from its disk"));
}

/// Its digest may depend on the commands that this process has applied.
template <bool kCountsCalls>
struct HashedSum final : ValueFsm<std::int64_t> {
  explicit HashedSum(const std::shared_ptr<FsmDisk>&) {}
  std::any apply_one(std::int64_t& sum, const Committed& entry) override {
    ++calls;
    return sum += as_int64(entry.command).value_or(0);
  }
  DigestTask digest() override {
    const auto hash = static_cast<std::uint64_t>(value() + (kCountsCalls ? calls : 0));
    return [hash]() -> Result<std::uint64_t> { return hash; };
  }
  std::int64_t calls = 0;
};

TEST(Digest, ThatDiffersForEqualStatesIsFound) {
  const ClusterOptions options{.preset = Preset::dying_disks};
  const auto right = explore<AddsOnDisk<HashedSum<false>>>(options, {.count = 5});
  EXPECT_FALSE(right.finding) << to_string(right);
  const auto wrong = explore<AddsOnDisk<HashedSum<true>>>(options, {.count = 20});
  ASSERT_TRUE(wrong.finding);
  EXPECT_THAT(wrong.finding->what, ::testing::StartsWith("no false alarm"));
}

}  // namespace
}  // namespace proa::testing
