#include "kv/definitions.hpp"

#include <gtest/gtest.h>

#include <set>

#include "kv/test_entries.hpp"

namespace proa::kv {
namespace {

TEST(Definitions, AreInSnapshotsAndDigests) {
  TestStore store;
  const std::uint64_t without = store.digest();
  std::set<std::uint64_t> digests{without};
  for (std::size_t kind = 0; kind < kDefinedKinds; ++kind) {
    for (const char* const text : {"one", "other"}) {
      EXPECT_EQ(store({"proa.define", std::to_string(kind), "name", text}), "OK");
      EXPECT_TRUE(digests.insert(store.digest()).second);
      store.reload();
    }
  }
  EXPECT_EQ(store.store.users()->find("name", {})->value, "other");
  for (std::size_t kind = 0; kind < kDefinedKinds; ++kind)
    store(Words{"proa.undefine", std::to_string(kind)});
  EXPECT_EQ(store.digest(), without);
}

TEST(Definitions, SurviveFlushall) {
  TestStore store;
  store("proa.define 0 name text");
  const std::uint64_t before = store.digest();
  store("SET k v");
  store("FLUSHALL");
  EXPECT_EQ(store.digest(), before);
}

TEST(ABatchOfOtherUsers, RunsNoCommand) {
  TestStore store;
  const auto batch = [](std::uint64_t version, std::vector<std::string_view> args) {
    BatchWriter writer{0, {}, {}, version};
    writer.add({}, args);
    return writer.take();
  };
  EXPECT_EQ(store.as_entry(batch(0, {"SET", "k", "old"})).end, Replies::End::done);
  int changes = 0;
  store.store.set_listener([&](const Events& events) { changes += events.changes_users ? 1 : 0; });
  store({"proa.define", "4", std::string{kUsersVersionName}, "7"});

  const Replies refused = store.as_entry(batch(0, {"SET", "k", "new"}));
  EXPECT_EQ(decode_replies(encode(refused))->end, Replies::End::users_changed);
  EXPECT_EQ(store.as_read(batch(6, {"GET", "k"})).end, Replies::End::users_changed);
  EXPECT_EQ(shown(store.as_read(batch(7, {"GET", "k"})).bytes.text), "'old'");
  EXPECT_EQ(changes, 1);
}

TEST(AClusterThatFollowsAnotherServer, LetsNoKeyExpire) {
  TestStore store;
  store("SET k v PX 100");
  store("proa.define 5 following yes");
  store.pass(1000);
  store("PUBLISH channel text");
  EXPECT_EQ(store("PTTL k"), "100");
  EXPECT_EQ(store.store.figures().log_time, TestStore::kStart);
  EXPECT_FALSE(store.store.figures().next_deadline);

  store("proa.undefine 5 following");
  EXPECT_TRUE(store.store.figures().next_deadline);
  EXPECT_EQ(store("GET k"), "nil");
}

TEST(AClusterThatFollowsAnotherServer, RefusesWritesOfClients) {
  TestStore store;
  store("RPUSH k v");
  store("proa.define 5 following yes");
  for (const char* const line : {"SET k v", "FLUSHALL", "BLPOP k 0"})
    EXPECT_TRUE(store(line).starts_with("-READONLY ")) << line;
  EXPECT_TRUE(store({"EVAL", "return redis.call('del', 'k')", "0"}).starts_with("-READONLY "));
  EXPECT_EQ(store({"EVAL", "return redis.call('llen', 'k')", "0"}), "1");
  EXPECT_EQ(store("proa.evict k 2"), "1");
}

}  // namespace
}  // namespace proa::kv
