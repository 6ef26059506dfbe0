#include "proa/driver/apply/fsm_restore.hpp"

#include <gtest/gtest.h>

#include <new>

#include "proa/port/read_all.hpp"
#include "proa/store/memory_snapshot_store.hpp"

namespace proa::driver {
namespace {

/// Replaces its state before it notices that a snapshot is `bad`. Its view refers to the state, and
/// writes it once or in halves.
struct RefusingFsm final : Fsm {
  struct View final : Snapshot {
    explicit View(const RefusingFsm& of) : fsm(of) {}
    Result<void> write_to(SnapshotSink& sink) override {
      if (!fsm.writes_halves) return sink.write(view_of(fsm.text));
      PROA_TRY(sink.write(view_of(fsm.text).first(fsm.text.size() / 2)));
      if (fsm.cancels) return sink.cancel();
      return sink.write(view_of(fsm.text).subspan(fsm.text.size() / 2));
    }
    const RefusingFsm& fsm;
  };
  void apply(std::span<const Committed>, Responses&) override {}
  Result<std::unique_ptr<Snapshot>> snapshot() override { return std::make_unique<View>(*this); }
  Result<void> restore(ByteSource& source) override {
    text.clear();
    PROA_TRY(const auto bytes, read_all(source, std::size_t{1} << 30));
    if (text_of(bytes) == "bad") return fail(Errc::corrupt, "bad");
    text = text_of(bytes);
    return {};
  }
  Result<void> restore(ByteSource& source, LogIndex last) override {
    durable = last;
    return restore(source);
  }
  LogIndex durable_index() const override { return durable; }
  LogIndex durable = {};
  bool writes_halves = false;
  bool cancels = false;  ///< after the first half
  std::string text;
};

struct ARefusedSnapshot : ::testing::Test {
  void SetUp() override {
    const auto sink = snapshots.create({.last = {.term = {1}, .index = {9}}});
    ASSERT_TRUE(sink && (*sink)->write(view_of("bad")) && (*sink)->close());
    id = (*sink)->id();
  }
  MemorySnapshotStore snapshots;
  std::string id;
};

TEST_F(ARefusedSnapshot, LeavesTheStateAlsoIfTheViewRefersToIt) {
  for (const std::size_t bytes : {10U, 17U << 20}) {
    for (const bool writes_halves : {false, true}) {
      RefusingFsm fsm;
      fsm.writes_halves = writes_halves;
      fsm.text.assign(bytes, 'x');
      const auto restored = restore_or_keep(fsm, snapshots, id, LogIndex{3});
      ASSERT_FALSE(restored);
      EXPECT_EQ(restored.error().outcome, Outcome::not_executed);
      EXPECT_EQ(fsm.text.size(), bytes);
    }
  }
}

TEST_F(ARefusedSnapshot, LeavesTheIndexOfAStateMachineThatIsAheadOfItsServer) {
  RefusingFsm fsm;
  fsm.durable = {5};
  ASSERT_FALSE(restore_or_keep(fsm, snapshots, id, LogIndex{3}));
  EXPECT_EQ(fsm.durable, LogIndex{5});
}

TEST_F(ARefusedSnapshot, LeavesAnUnknownStateIfTheViewOfTheOldOneIsCancelled) {
  RefusingFsm fsm;
  fsm.writes_halves = fsm.cancels = true;
  fsm.text = "abcd";
  EXPECT_EQ(restore_or_keep(fsm, snapshots, id, LogIndex{3}).error().outcome, Outcome::unknown);
}

TEST(Restore, FailsAfterAnErrorThatTheStateMachineTakesForTheEnd) {
  struct BrokenSource final : ByteSource {
    Result<std::size_t> read(std::span<std::byte>) override { return fail(Errc::io_error, "EIO"); }
  };
  struct CarelessFsm final : Fsm {
    void apply(std::span<const Committed>, Responses&) override {}
    Result<std::unique_ptr<Snapshot>> snapshot() override { return std::unique_ptr<Snapshot>{}; }
    Result<void> restore(ByteSource& source) override {
      (void)read_all(source, 10);
      return {};
    }
  } fsm;
  const Result<void> restored = restore(fsm, {.state = std::make_unique<BrokenSource>()}, {});
  ASSERT_FALSE(restored);
  EXPECT_EQ(restored.error().code, Errc::io_error);
}

TEST(Restore, FailsAfterAnExceptionThatTheStateMachineCatches) {
  struct ThrowingSource final : ByteSource {
    Result<std::size_t> read(std::span<std::byte>) override { throw std::bad_alloc{}; }
  };
  struct CatchingFsm final : Fsm {
    void apply(std::span<const Committed>, Responses&) override {}
    Result<std::unique_ptr<Snapshot>> snapshot() override { return std::unique_ptr<Snapshot>{}; }
    Result<void> restore(ByteSource& source) override {
      EXPECT_THROW((void)read_all(source, 10), std::bad_alloc);
      return {};
    }
  } fsm;
  const Result<void> restored = restore(fsm, {.state = std::make_unique<ThrowingSource>()}, {});
  ASSERT_FALSE(restored);
  EXPECT_TRUE(restored.error().detail.starts_with("cannot read a snapshot: "));
}

}  // namespace
}  // namespace proa::driver
