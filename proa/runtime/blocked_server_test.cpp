#include <gtest/gtest.h>

#include <any>
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <utility>

#include "proa/node/bootstrap.hpp"
#include "proa/node/raft.hpp"
#include "proa/port/value_fsm.hpp"
#include "proa/runtime/asio_runtime.hpp"
#include "proa/runtime/tcp_transport.hpp"
#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_snapshot_store.hpp"
#include "proa/store/memory_stable_store.hpp"

// A disk or a state machine that blocks in one call, after quick ones.

namespace proa {
namespace {

/// Blocks one call until it is opened.
class Gate {
 public:
  /// Far above the time that a healthy run needs.
  static constexpr std::chrono::seconds kLimit{20};

  void close() { closed_ = true; }
  void open() { open_.set_value(); }
  void wait_until_blocked() { blocked_.get_future().wait(); }
  /// False: it was not opened in time, because the test could not go on.
  bool opened_in_time() const { return in_time_; }

  void pass() {
    if (!closed_.exchange(false)) return;
    blocked_.set_value();
    in_time_ = open_.get_future().wait_for(kLimit) == std::future_status::ready;
  }

 private:
  std::atomic<bool> closed_ = false;
  std::atomic<bool> in_time_ = false;
  std::promise<void> blocked_;
  std::promise<void> open_;
};

class GatedFsm final : public ValueFsm<std::int64_t> {
 public:
  explicit GatedFsm(Gate& gate) : gate_(gate) {}
  std::any apply_one(std::int64_t& total, const Committed& entry) override {
    gate_.pass();
    return total += as_int64(entry.command).value_or(0);
  }

 private:
  Gate& gate_;
};

/// Its snapshots have two pieces, with the gate in between, and do not say that they are copies.
class GatedSnapshots final : public Fsm {
 public:
  explicit GatedSnapshots(Gate& gate) : gate_(gate) {}
  void apply(std::span<const Committed>, Responses&) override {}
  Result<std::unique_ptr<Snapshot>> snapshot() override { return std::make_unique<Pieces>(gate_); }
  Result<void> restore(ByteSource&) override { return {}; }

 private:
  struct Pieces final : Snapshot {
    explicit Pieces(Gate& between) : gate(between) {}
    Result<void> write_to(SnapshotSink& sink) override {
      PROA_TRY(sink.write(view_of("first")));
      gate.pass();
      return sink.write(view_of("second"));
    }
    Gate& gate;
  };
  Gate& gate_;
};

class GatedLog final : public LogStore {
 public:
  explicit GatedLog(Gate& gate) : gate_(gate) {}
  Result<LogSummary> open() override { return inner_.open(); }
  Result<EntryView> read(IndexRange range, std::size_t bytes_max) const override {
    return inner_.read(range, bytes_max);
  }
  Result<void> write(const LogBatch& batch) override {
    gate_.pass();
    return inner_.write(batch);
  }
  Result<void> truncate_prefix(LogIndex last) override { return inner_.truncate_prefix(last); }

 private:
  Gate& gate_;
  MemoryLogStore inner_;
};

class ABlockedServer : public testing::Test {
 protected:
  virtual std::shared_ptr<Fsm> new_fsm() { return std::make_shared<GatedFsm>(fsm_); }
  void SetUp() override {
    const auto transport = tcp_transport(make_runtime().value(), {}).value();
    const auto logs = std::make_shared<GatedLog>(disk_);
    const auto stable = std::make_shared<MemoryStableStore>();
    const auto snapshots = std::make_shared<MemorySnapshotStore>();
    Config config;
    config.local_id = {"a"};
    const Configuration cluster{
        .servers = {{.id = config.local_id, .address = transport->local_address()}}};
    const Stores stores{.logs = *logs, .stable = *stable, .snapshots = *snapshots};
    ASSERT_TRUE(bootstrap_cluster(config, stores, cluster));
    raft_ = Raft::create(config, new_fsm(), logs, stable, snapshots, transport).value();
    ASSERT_TRUE(raft_->wait_leader().get());
    for (int quick = 0; quick < 10; ++quick)
      ASSERT_TRUE(apply().get());
  }
  Future<Applied> apply() { return raft_->apply(bytes_of(std::int64_t{1})); }

  /// Blocks the next call behind `gate`. Meanwhile the loop must end a future in time, and the
  /// status must be the present one.
  void expect_a_loop_that_goes_on(Gate& gate) {
    gate.close();
    auto blocked = apply();
    gate.wait_until_blocked();
    const auto late = apply().within(std::chrono::milliseconds{1}).get();
    const Status status = raft_->status();
    gate.open();
    EXPECT_TRUE(std::move(blocked).get());
    EXPECT_TRUE(gate.opened_in_time()) << "the loop was blocked";
    EXPECT_EQ(status.role, Role::leader) << "no other server could lead";
    EXPECT_LT(status.applied_index, status.last_log.index);
    ASSERT_FALSE(late);
    EXPECT_EQ(late.error().code, Errc::deadline);
  }

  Gate disk_;
  Gate fsm_;
  std::unique_ptr<Raft> raft_;
};

TEST_F(ABlockedServer, EndsFuturesInTimeWhileTheDiskHangs) { expect_a_loop_that_goes_on(disk_); }

TEST_F(ABlockedServer, EndsFuturesInTimeWhileACommandIsSlow) { expect_a_loop_that_goes_on(fsm_); }

class ABlockedSnapshot : public ABlockedServer {
  std::shared_ptr<Fsm> new_fsm() override { return std::make_shared<GatedSnapshots>(fsm_); }
};

TEST_F(ABlockedSnapshot, ThatIsNoCopyDelaysCommandsUntilItIsWritten) {
  fsm_.close();
  auto taken = raft_->snapshot();
  fsm_.wait_until_blocked();
  auto waiting = apply();
  EXPECT_FALSE(raft_->barrier().within(std::chrono::milliseconds{100}).get());
  fsm_.open();
  EXPECT_TRUE(std::move(waiting).get());
  EXPECT_TRUE(std::move(taken).get());
}

}  // namespace
}  // namespace proa
