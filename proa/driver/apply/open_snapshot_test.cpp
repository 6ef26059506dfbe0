#include "proa/driver/apply/open_snapshot.hpp"

#include <gtest/gtest.h>

#include <optional>

#include "proa/driver/apply/fsm_restore.hpp"
#include "proa/port/read_all.hpp"
#include "proa/store/memory_snapshot_store.hpp"

namespace proa::driver {
namespace {

/// Has one snapshot with the bytes "good".
struct UsersStore final : SnapshotStore {
  struct FailingSource final : ByteSource {
    explicit FailingSource(Errc with) : code(with) {}
    Result<std::size_t> read(std::span<std::byte>) override { return fail(code, "failed"); }
    Errc code;
  };
  UsersStore() {
    const auto sink = inner.create({.last = {.term = {1}, .index = {9}}}).value();
    EXPECT_TRUE(sink->write(view_of("good")) && sink->close());
    id = sink->id();
  }
  Result<void> open() override { return {}; }
  Result<std::unique_ptr<SnapshotSink>> create(const SnapshotMeta& meta) override {
    return inner.create(meta);
  }
  Result<std::vector<SnapshotMeta>> list() const override { return inner.list(); }
  Result<OpenSnapshot> open(const std::string& wanted) const override {
    if (open_fails) return fail(*open_fails, "failed");
    PROA_TRY(OpenSnapshot opened, inner.open(wanted));
    opened.meta.size = size;
    if (read_fails) opened.state = std::make_unique<FailingSource>(*read_fails);
    return opened;
  }

  MemorySnapshotStore inner;
  std::string id;
  std::uint64_t size = 4;
  std::optional<Errc> open_fails;
  std::optional<Errc> read_fails;
};

struct ASnapshotOfAUsersStore : ::testing::Test {
  Result<std::string> read() const {
    PROA_TRY(const OpenSnapshot opened, open_snapshot(store, store.id));
    PROA_TRY(const auto bytes, read_all(*opened.state, 100));
    return std::string{text_of(bytes)};
  }
  UsersStore store;
};

TEST_F(ASnapshotOfAUsersStore, IsCorruptIfItEndsEarly) {
  EXPECT_EQ(read().value(), "good");
  store.size = 5;
  EXPECT_EQ(read().error().code, Errc::corrupt);
  EXPECT_EQ(read().error().detail, "the store gave only 4 of the 5 bytes of snapshot " + store.id);
}

TEST_F(ASnapshotOfAUsersStore, IsNotRestoredInPart) {
  struct ReadsToTheEnd final : Fsm {
    void apply(std::span<const Committed>, Responses&) override {}
    Result<std::unique_ptr<Snapshot>> snapshot() override { return fail(Errc::busy, "unused"); }
    Result<void> restore(ByteSource& source) override {
      (void)read_all(source, 100);
      return {};
    }
  } fsm;
  store.size = 5;
  EXPECT_EQ(restore(fsm, open_for(fsm, store, store.id).value(), {}).error().code, Errc::corrupt);
}

TEST_F(ASnapshotOfAUsersStore, MayBeReadableAfterATimeout) {
  store.read_fails = Errc::corrupt;
  EXPECT_EQ(read().error().code, Errc::corrupt);
  store.read_fails = Errc::deadline;
  EXPECT_EQ(read().error().code, Errc::io_error);
  store.open_fails = Errc::busy;
  EXPECT_EQ(read().error().code, Errc::io_error);
}

}  // namespace
}  // namespace proa::driver
