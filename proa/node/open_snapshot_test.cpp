// Goal: a program can copy the snapshots of its server.

#include <array>

#include "proa/node/detail/memory_servers_test.hpp"

namespace proa {
namespace {

struct Backups : MemoryServers {
  static std::string read(ByteSource& source) {
    std::array<std::byte, 100> bytes{};
    const auto count = source.read(bytes);
    if (!count) return to_string(count.error());
    return std::string{text_of(ByteView{bytes}.first(*count))};
  }
};

TEST_F(Backups, AreSnapshotsThatTheProgramOpens) {
  found("a");
  Raft& raft = *nodes["a"].raft;
  const auto none = await(raft.open_snapshot());
  ASSERT_FALSE(none);
  EXPECT_EQ(none.error().code, Errc::snapshot_not_found);

  write("x");
  const auto first = await(raft.snapshot());
  ASSERT_TRUE(first) << to_string(first.error());
  write("y");
  ASSERT_TRUE(await(raft.snapshot()));
  const auto newest = await(raft.open_snapshot());
  ASSERT_TRUE(newest) << to_string(newest.error());
  EXPECT_EQ(read(*newest->state), "xy");
  const auto named = await(raft.open_snapshot(first->id));
  ASSERT_TRUE(named) << to_string(named.error());
  EXPECT_EQ(named->meta.last, first->last);
  EXPECT_EQ(read(*named->state), "x");
  EXPECT_EQ(await(raft.open_snapshot("typo")).error().code, Errc::snapshot_not_found);

  ASSERT_TRUE(await(raft.shutdown()));
  EXPECT_EQ(await(raft.open_snapshot()).error().code, Errc::shutdown);
}

}  // namespace
}  // namespace proa
