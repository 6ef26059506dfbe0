// Servers compare their states, and one whose state differs gets that of the majority.
#include <gmock/gmock.h>

#include "proa/node/detail/cluster_fixture_test.hpp"
#include "proa/port/value_fsm.hpp"

namespace proa {
namespace {

using std::chrono::seconds;

/// `error` makes one command add too much.
struct HashedSum final : ValueFsm<std::int64_t> {
  std::any apply_one(std::int64_t& sum, const Committed& entry) override {
    return sum += as_int64(entry.command).value_or(0) + std::exchange(error, 0);
  }
  DigestTask digest() override {
    return [sum = value()]() -> Result<std::uint64_t> { return static_cast<std::uint64_t>(sum); };
  }
  std::int64_t error = 0;
};

struct Digests : SimulatedServers {
  void begin(Duration interval = Duration::max()) {
    found({.adjust = [interval](testing::SimClusterOptions& options) {
      options.config.digest_interval = interval;
      options.config.restore_committed_logs = GetParam() % 2 == 0;
      options.snapshots_are_equal = false;
      options.make_fsm = [](std::size_t) { return std::make_shared<HashedSum>(); };
    }});
    leader = wait_for_leader();
  }
  HashedSum& fsm(std::size_t server) { return static_cast<HashedSum&>(*cluster->fsm(server)); }
  void let_differ(std::size_t server) {
    cluster->invariants().state_went_wrong(server);
    fsm(server).error = 100;
    add(leader, 3);
  }
  bool diverges(std::size_t server) {
    return run_until([&] { return status(server).repair == Repair::diverged; });
  }
  bool is_repaired(std::size_t server, std::int64_t sum) {
    return run_until(
        [&] { return status(server).repair == Repair::none && fsm(server).value() == sum; });
  }
  std::size_t leader = 0;
};

TEST_P(Digests, OfEqualStatesAreKnownToTheLeader) {
  begin();
  add(leader, 3);
  const StateDigest digest{.index = await(raft(leader).verify_state()).value(), .value = 3};
  run_for(seconds{2});
  EXPECT_EQ(status(leader).digest, digest);
  for (const PeerProgress& peer : status(leader).peers)
    EXPECT_EQ(peer.digest, digest);
  EXPECT_EQ(status(leader).last_log.index, next(digest.index));
  EXPECT_EQ(status(follower(leader)).repair, Repair::none);
  EXPECT_EQ(await(raft(follower(leader)).verify_state()).error().code, Errc::not_leader);
}

TEST_P(Digests, MakeAFollowerThatDiffersServeNothingUntilItHasASnapshot) {
  begin();
  const std::size_t wrong = follower(leader);
  let_differ(wrong);
  ASSERT_TRUE(await(raft(leader).verify_state()));
  ASSERT_TRUE(diverges(wrong));
  cut_off(wrong);
  run_for(seconds{1});
  cluster->crash(wrong, testing::Crash::power);
  cluster->start(wrong);
  ASSERT_TRUE(diverges(wrong)) << "also after a restart";

  const Error read = await(raft(wrong).read(ReadLevel::stale, [] { return 0; })).error();
  EXPECT_EQ(read.code, Errc::corrupt);
  EXPECT_THAT(read.detail, ::testing::HasSubstr("diverged"));
  EXPECT_EQ(await(raft(wrong).apply(bytes_of(std::int64_t{1}))).error().outcome,
            Outcome::not_executed);
  EXPECT_EQ(await(raft(wrong).snapshot()).error().code, Errc::corrupt);

  cluster->heal_links();
  EXPECT_TRUE(is_repaired(wrong, 3));
  EXPECT_GT(status(wrong).snapshot.index, LogIndex{});
  add(wait_for_leader(), 1);
  EXPECT_TRUE(is_repaired(wrong, 4));
}

TEST_P(Digests, ReplaceALeaderThatDiffersWithoutACall) {
  begin(seconds{10});
  let_differ(leader);
  ASSERT_TRUE(diverges(leader));
  EXPECT_NE(status(leader).role, Role::leader);
  EXPECT_TRUE(is_repaired(leader, 3));
}

TEST_P(Digests, ReplaceNoStateWithoutAMajority) {
  begin();
  fsm(0).error = 1;
  fsm(1).error = 2;
  add(leader, 1);
  const LogIndex index = await(raft(leader).verify_state()).value();
  run_for(seconds{5});
  EXPECT_EQ(status(leader).last_log.index, index);
  for (std::size_t server = 0; server < 3; ++server)
    EXPECT_EQ(status(server).repair, Repair::none);
}

INSTANTIATE_TEST_SUITE_P(Seeds, Digests, ::testing::Range<std::uint64_t>(1, 4));

}  // namespace
}  // namespace proa
