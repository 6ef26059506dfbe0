// Goal: a state machine gets unchecked bytes only if it detects damage itself, and damage has the
// same error either way. Method: a large snapshot on a simulated disk, with one changed byte.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/driver/apply/fsm_restore.hpp"
#include "proa/node/detail/fsm_guard.hpp"
#include "proa/node/detail/restore_newest.hpp"
#include "proa/store/file_snapshot_store.hpp"
#include "proa/testing/sim/sim_file_system.hpp"

namespace proa {
namespace {

using ::testing::HasSubstr;

/// Reads only the first byte of a state, its version.
struct VersionedFsm final : Fsm {
  void apply(std::span<const Committed>, Responses&) override {}
  Result<std::unique_ptr<Snapshot>> snapshot() override { return fail(Errc::busy, "never"); }
  Result<void> restore(ByteSource& source) override {
    versions += '?';
    PROA_TRY(source.read(std::as_writable_bytes(std::span{versions}.last(1))));
    return versions.back() == '1' ? Result<void>{} : fail(Errc::unsupported_protocol, "too new");
  }
  LogIndex durable_index() const override { return durable; }
  bool restore_detects_damage() const override { return detects_damage; }

  bool detects_damage = true;
  LogIndex durable = {};
  std::string versions;  ///< of all restores
};

struct LateCheck : ::testing::Test {
  static constexpr std::size_t kLarge = FileSnapshotStore::kLateCheckBytesMin;

  void SetUp() override { ASSERT_TRUE(snapshots.open()); }
  std::string store(std::size_t bytes = kLarge) {
    const auto sink = snapshots.create({.last = {.term = {1}, .index = {9}}}).value();
    EXPECT_TRUE(sink->write(view_of(std::string(bytes, '1'))) && sink->close());
    return sink->id();
  }
  std::string damage(const std::string& id, std::uint64_t offset = 0) {
    const auto file = files->open("/data/snapshots/" + id + "/state.bin", OpenMode::write).value();
    EXPECT_TRUE(file->write_at(offset, view_of("2")));
    return id;
  }
  Result<std::optional<SnapshotMeta>> start() {
    return restore_newest(guard, snapshots, *logger, {});
  }

  std::shared_ptr<FileSystem> files = std::make_shared<testing::SimFileSystem>(
      std::make_shared<testing::SimDisk>(testing::SimDiskOptions{}, 1));
  FileSnapshotStore snapshots{files, "/data", {}};
  std::shared_ptr<Logger> logger = std::make_shared<NullLogger>();
  std::shared_ptr<VersionedFsm> fsm = std::make_shared<VersionedFsm>();
  FsmGuard guard{fsm, logger};
};

TEST_F(LateCheck, LeadsAStartToTheOlderSnapshot) {
  const std::string older = store();
  damage(store());
  EXPECT_EQ(start().value().value_or(SnapshotMeta{}).id, older);
  EXPECT_EQ(fsm->versions, "21");
}

TEST_F(LateCheck, TellsDamageFromANewerFormat) {
  damage(store());
  EXPECT_EQ(start().error().code, Errc::corrupt);
}

TEST_F(LateCheck, FindsDamageThatTheStateMachineDoesNotRead) {
  const auto restored = driver::restore_or_keep(guard, snapshots, damage(store(), kLarge - 1), {});
  EXPECT_THAT(restored.error().detail, HasSubstr("CRC mismatch"));
  EXPECT_EQ(fsm->versions, "1");
  EXPECT_EQ(restored.error().outcome, Outcome::unknown) << "the old state cannot be put back";
}

TEST_F(LateCheck, NeedsNoCopyOfTheOldStateIfTheStateMachineRefuses) {
  const auto restored = driver::restore_or_keep(guard, snapshots, damage(store()), {});
  EXPECT_EQ(restored.error().outcome, Outcome::not_executed);
}

TEST_F(LateCheck, IsNotForOtherStateMachines) {
  fsm->detects_damage = false;
  EXPECT_FALSE(driver::restore_or_keep(guard, snapshots, damage(store()), {}));
  EXPECT_FALSE(start());
  EXPECT_EQ(fsm->versions, "");
}

TEST_F(LateCheck, IsNotForASnapshotThatAStartDoesNotRestore) {
  fsm->durable = {9};
  damage(store());
  EXPECT_FALSE(start());
}

TEST_F(LateCheck, IsNotForSmallSnapshots) {
  EXPECT_FALSE(snapshots.open_with_late_check(damage(store(kLarge - 1))));
}

}  // namespace
}  // namespace proa
