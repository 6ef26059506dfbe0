#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "kv/store.hpp"
#include "proa/base/random.hpp"
#include "tests/redis/sim_client.hpp"
#include "tests/redis/sim_service.hpp"

// Keys that expire, on three simulated servers whose clocks differ.

namespace proa::redis {
namespace {

using namespace std::chrono_literals;
using resp::ClientReply;
using resp::ReplyType;
using testing::SimCluster;

const ClientReply kOkReply{.type = ReplyType::simple, .text = "OK"};

testing::SimClusterOptions expiry_options(std::uint64_t seed, const std::vector<Duration>& clocks) {
  testing::SimClusterOptions expiry_options{
      .seed = seed, .servers = 3, .wire = testing::Wire::bytes};
  expiry_options.config.heartbeat_timeout = expiry_options.config.election_timeout = 200ms;
  expiry_options.config.leader_lease_timeout = 100ms;
  add_redis_service(expiry_options);
  for (const Duration ahead : clocks)
    expiry_options.clocks.push_back({.wall_ahead = ahead});
  return expiry_options;
}

class Servers {
 public:
  Servers(std::uint64_t seed, const std::vector<Duration>& clocks)
      : cluster(expiry_options(seed, clocks)), client(new_client(seed)) {
    cluster.bootstrap_and_start();
    while (!cluster.leader() && cluster.step()) {
    }
  }

  std::unique_ptr<SimClient> new_client(std::uint64_t seed) {
    return std::make_unique<SimClient>(cluster.scheduler(), cluster.streams(),
                                       "c" + std::to_string(clients_++), seed);
  }
  std::optional<ClientReply> ask(std::size_t server, std::vector<std::string_view> arguments) {
    std::optional<ClientReply> answer;
    client->ask(cluster.client_address(server), arguments, 20s,
                [&](std::optional<ClientReply> reply) { answer = std::move(reply); });
    while (client->busy() && cluster.step()) {
    }
    return answer;
  }

 private:
  std::size_t clients_ = 0;

 public:
  SimCluster cluster;
  std::unique_ptr<SimClient> client;
};

TEST(ExpiringKeys, HaveTheTimeOfTheClusterOnEveryServer) {
  Servers servers{3, {0s, 1h, -1h}};
  const std::size_t leader = servers.cluster.leader().value();
  ASSERT_EQ(servers.ask(leader, {"SET", "k", "v", "PX", "10000"}), kOkReply);
  const LogIndex last = servers.cluster.raft(leader)->status().last_log.index;
  for (std::size_t at = 0; at < 3; ++at) {
    EXPECT_EQ(servers.ask(at, {"GET", "k"})->text, "v");
    const int left = std::stoi(servers.ask(at, {"PTTL", "k"})->text);
    EXPECT_GT(left, 9000);
    EXPECT_LE(left, 10000);
  }
  EXPECT_EQ(servers.cluster.raft(leader)->status().last_log.index, last) << "reads need no entry";
}

TEST(ExpiringKeys, ExpireForATransactionOfGetsWhichNeedsNoEntry) {
  Servers servers{3, {0s, 1h, -1h}};
  const std::size_t leader = servers.cluster.leader().value();
  const auto last = [&] { return servers.cluster.raft(leader)->status().last_log.index.value; };
  const auto get = [&](std::size_t at) {
    servers.ask(at, {"MULTI"});
    servers.ask(at, {"GET", "k"});
    return servers.ask(at, {"EXEC"}).value().elements.at(0);
  };
  for (std::size_t at = 0; at < 3; ++at) {
    ASSERT_EQ(servers.ask(leader, {"SET", "k", "v", "PX", "1000"}), kOkReply);
    const std::uint64_t before = last();
    EXPECT_EQ(get(at).text, "v");
    EXPECT_EQ(last(), before);
    ASSERT_TRUE(servers.cluster.run_for(1s));
    EXPECT_EQ(get(at).type, ReplyType::nil);
  }
}

TEST(ExpiringKeys, AreRemovedFromEveryServerWithoutARead) {
  Servers servers{4, {0s, 3s, -3s}};
  for (std::size_t key = 0; key < 300; ++key) {
    ASSERT_EQ(servers.ask(key % 3, {"SET", "k" + std::to_string(key), "v", "PX", "300"}), kOkReply);
  }
  ASSERT_TRUE(servers.cluster.run_for(1s));
  for (std::size_t at = 0; at < 3; ++at)
    EXPECT_EQ(static_cast<const kv::Store&>(*servers.cluster.fsm(at)).figures().all.keys, 0U);
  EXPECT_EQ(servers.ask(0, {"SET", "k", "v", "EX", "100"}), kOkReply);
  const LogIndex last = servers.cluster.raft(0)->status().last_log.index;
  ASSERT_TRUE(servers.cluster.run_for(1s));
  EXPECT_EQ(servers.cluster.raft(0)->status().last_log.index, last) << "nothing is due";
}

TEST(ExpiringKeys, AreNotAffectedByTheWrongClockOfALeaderOrAFollower) {
  for (const Duration wrong : {8760h, -8760h}) {
    for (const std::size_t after_leader : {0U, 1U}) {
      Servers servers{4, {0s, 0s, 0s}};
      const std::size_t at = (servers.cluster.leader().value() + after_leader) % 3;
      const std::int64_t now = servers.cluster.runtime(at)->wall_clock().unix_seconds;
      ASSERT_EQ(servers.ask(at, {"SET", "session", "v", "EX", "86400"}), kOkReply);
      servers.cluster.step_wall_clock(at, wrong);
      ASSERT_EQ(servers.ask(at, {"SET", "lock", "v", "PX", "500"}), kOkReply);
      ASSERT_EQ(servers.ask(at, {"SET", "token", "v", "EXAT", std::to_string(now + 60)}), kOkReply);
      EXPECT_EQ(servers.ask(at, {"GET", "lock"})->text, "v");
      ASSERT_TRUE(servers.cluster.run_for(600ms));
      EXPECT_EQ(servers.ask(at, {"GET", "lock"})->type, ReplyType::nil);
      EXPECT_EQ(servers.ask(at, {"GET", "session"})->text, "v");
      EXPECT_NEAR(std::stoi(servers.ask(at, {"TTL", "token"})->text), 59, 1);
    }
  }
}

TEST(ExpiringKeys, LastTwiceAsLongWhileTheStoredTimeIsAheadOfAllClocks) {
  Servers servers{4, {0s, 0s, 0s}};
  const std::size_t leader = servers.cluster.leader().value();
  Raft& raft = *servers.cluster.raft(leader);
  raft.raise_time({.unix_seconds = raft.now().unix_seconds + 86400});
  ASSERT_EQ(servers.ask(leader, {"SET", "k", "v"}), kOkReply);
  ASSERT_EQ(servers.ask(leader, {"PEXPIRE", "k", "100000"})->text, "1");
  std::optional<Result<OpenSnapshot>> backup;
  raft.snapshot().then([&](const Result<SnapshotMeta>&) {
    raft.open_snapshot().then([&](Result<OpenSnapshot> opened) { backup = std::move(opened); });
  });
  ASSERT_TRUE(servers.cluster.run_for(500ms));
  // The entries begin again at the clocks, and the store keeps its time.
  servers.cluster.invariants().restore_asked(leader);
  raft.restore(backup.value().value().meta, std::move((*backup)->state))
      .then([](const Result<void>& restored) { EXPECT_TRUE(restored); });
  ASSERT_TRUE(servers.cluster.run_for(500ms));

  ASSERT_EQ(servers.ask(leader, {"SET", "lock", "v", "PX", "500"}), kOkReply);
  ASSERT_TRUE(servers.cluster.run_for(900ms));
  EXPECT_EQ(servers.ask(leader, {"GET", "lock"})->text, "v");
  ASSERT_TRUE(servers.cluster.run_for(200ms));
  EXPECT_EQ(servers.ask(leader, {"GET", "lock"})->type, ReplyType::nil);
}

TEST(ExpiringKeys, AreRemovedAsFastAsLargeTransactionsAddThem) {
  Servers servers{5, {0s, 0s, 0s}};
  const std::size_t leader = servers.cluster.leader().value();
  servers.cluster.set_network({.delay_min = 5ms, .delay_max = 5ms});
  constexpr std::size_t kKeys = 2000;
  for (std::size_t round = 0; round < 40; ++round) {
    std::vector<std::string> keys(kKeys);
    std::vector<SimClient::Arguments> transaction{{"MULTI"}};
    for (std::size_t at = 0; at < kKeys; ++at) {
      keys[at] = std::to_string(round * kKeys + at);
      transaction.push_back({"SET", keys[at], "v", "PX", "1"});
    }
    transaction.push_back({"EXEC"});
    servers.client->ask_all(servers.cluster.client_address(leader), transaction, 20s,
                            [](const std::optional<ClientReply>& reply) { EXPECT_TRUE(reply); });
    while (servers.client->busy() && servers.cluster.step()) {
    }
  }
  const auto figures = static_cast<const kv::Store&>(*servers.cluster.fsm(leader)).figures();
  EXPECT_EQ(figures.expired_keys + figures.all.keys, 40 * kKeys);
  EXPECT_LT(figures.all.keys, 10 * kKeys);
}

TEST(ExpiringKeys, DoNotMakeAFollowerWaitForTheNextAppend) {
  Servers servers{7, {0s, 0s, 0s}};
  const std::size_t leader = servers.cluster.leader().value();
  for (int round = 0; round < 10; ++round) {
    ASSERT_EQ(servers.ask(leader, {"SET", "k", "v", "PX", "5"}), kOkReply);
    ASSERT_TRUE(servers.cluster.run_for(6ms));
    const Instant asked = servers.cluster.scheduler().now();
    EXPECT_EQ(servers.ask((leader + 1) % 3, {"EXISTS", "k"})->text, "0");
    EXPECT_LT((servers.cluster.scheduler().now() - asked) / 1ms, 30);
  }
}

TEST(ExpiringKeys, DoNotDelayAReadOfAllKeys) {
  Servers servers{6, {0s, 1h, -1h}};
  const std::size_t leader = servers.cluster.leader().value();
  // A round takes several milliseconds, and in each of them a key expires.
  servers.cluster.set_network({.delay_min = 2ms, .delay_max = 3ms});
  constexpr std::size_t kKeys = 1500;
  std::vector<std::string> numbers;
  numbers.reserve(kKeys);
  std::vector<SimClient::Arguments> sets;
  for (std::size_t key = 0; key < kKeys; ++key) {
    const std::string& number = numbers.emplace_back(std::to_string(key + 1));
    sets.push_back({"SET", number, "v", "PX", number});
  }
  servers.client->ask_all(
      servers.cluster.client_address(leader), sets, 20s,
      [](const std::optional<ClientReply>& reply) { EXPECT_EQ(reply, kOkReply); });
  while (servers.client->busy() && servers.cluster.step()) {
  }

  for (std::size_t at = 0; at < 3; ++at) {
    for (const SimClient::Arguments& read :
         {SimClient::Arguments{"KEYS", "*"}, {"SCAN", "0", "COUNT", "10000"}}) {
      const Instant asked = servers.cluster.scheduler().now();
      const ClientReply reply = servers.ask(at, read).value();
      ASSERT_LT((servers.cluster.scheduler().now() - asked) / 1ms, 100) << read.front();
      ASSERT_EQ(reply.type, ReplyType::array);
      const std::size_t found =
          (read.front() == "KEYS" ? reply : reply.elements[1]).elements.size();
      EXPECT_GT(found, 0U);
      EXPECT_LT(found, kKeys);
    }
  }
}

// A client writes each number to `later` and then to `first`, which soon expires. So who reads
// `first` and then `later` in one pipeline finds no smaller number there.
TEST(ExpiringKeys, KeepTheOrderOfReadsInAPipeline) {
  Servers servers{5, {0s, 0s, 0s}};
  const std::size_t leader = servers.cluster.leader().value();
  ASSERT_EQ(servers.ask(leader, {"SET", "later", "0"}), kOkReply);
  std::vector<std::unique_ptr<SimClient>> readers;
  int written = 0;
  std::size_t found = 0;
  std::function<void(SimClient&)> read_on = [&](SimClient& reader) {
    const auto first = std::make_shared<std::optional<int>>();
    reader.ask_all(servers.cluster.client_address(leader), {{"GET", "first"}, {"GET", "later"}}, 1s,
                   [&, first](const std::optional<ClientReply>& reply) {
                     ASSERT_TRUE(reply);
                     if (!*first) {
                       *first = reply->type == ReplyType::nil ? 0 : std::stoi(reply->text);
                       return;
                     }
                     found += **first > 0 ? 1 : 0;
                     EXPECT_LE(**first, std::stoi(reply->text));
                     if (written < 1000)
                       servers.cluster.scheduler().after(0s, 0, [&] { read_on(reader); });
                   });
  };
  for (std::uint64_t reader = 0; reader < 5; ++reader) {
    readers.push_back(servers.new_client(reader));
    read_on(*readers.back());
  }
  while (written < 1000) {
    const std::string number = std::to_string(++written);
    servers.client->ask_all(
        servers.cluster.client_address(leader),
        {{"SET", "later", number}, {"SET", "first", number, "PX", "1"}}, 20s,
        [](const std::optional<ClientReply>& reply) { EXPECT_EQ(reply, kOkReply); });
    while (servers.client->busy() && servers.cluster.step()) {
    }
  }
  EXPECT_GT(found, 0U);
  ASSERT_TRUE(servers.cluster.run_for(2s));
}

/// Clients read a key through all servers, while the leader changes and clocks step.
class ExpiringKeysOnOtherClocks : public ::testing::TestWithParam<std::uint64_t> {
 public:
  struct Sight {
    Instant asked = {};
    Instant answered = {};
    bool exists = false;
  };

  Duration some_seconds() {
    return std::chrono::milliseconds{static_cast<std::int64_t>(random.below(8000)) - 4000};
  }
  void read_on(SimClient& reader) {
    if (is_over) return;
    const Instant asked = servers.cluster.scheduler().now();
    reader.ask(servers.cluster.client_address(random.below(3)), {"GET", "k"}, 1s,
               [this, &reader, asked](const std::optional<ClientReply>& reply) {
                 if (reply && reply->type != ReplyType::error) {
                   sights.push_back({.asked = asked,
                                     .answered = servers.cluster.scheduler().now(),
                                     .exists = reply->type != ReplyType::nil});
                 }
                 servers.cluster.scheduler().after(1ms, 0, [this, &reader] { read_on(reader); });
               });
  }
  void disturb() {
    SimCluster& cluster = servers.cluster;
    cluster.step_wall_clock(random.below(3), some_seconds());
    const std::size_t leader = cluster.leader().value_or(0);
    if (cluster.raft(leader) == nullptr) return;
    if (random.percent(50)) return cluster.raft(leader)->leadership_transfer().then([](auto&&) {});
    cluster.crash(leader, testing::Crash::process);
    cluster.start(leader);
  }

  Random random{GetParam()};
  Servers servers{GetParam(), {some_seconds(), some_seconds(), some_seconds()}};
  std::vector<Sight> sights;
  bool is_over = false;
};
INSTANTIATE_TEST_SUITE_P(Seeds, ExpiringKeysOnOtherClocks, ::testing::Range<std::uint64_t>(1, 11));

TEST_P(ExpiringKeysOnOtherClocks, NoClientSeesAKeyAgainThatAnyClientSawExpired) {
  std::vector<std::unique_ptr<SimClient>> readers;
  for (std::uint64_t reader = 0; reader < 5; ++reader) {
    readers.push_back(servers.new_client(reader));
    read_on(*readers.back());
  }
  std::size_t expired = 0;
  for (int round = 0; round < 6; ++round) {
    const auto set = servers.ask(random.below(3), {"SET", "k", "v", "PX", "400"});
    if (set != kOkReply) continue;
    sights.clear();
    const Instant began = servers.cluster.scheduler().now();
    ASSERT_TRUE(servers.cluster.run_for(300ms));
    disturb();
    ASSERT_TRUE(servers.cluster.run_for(2s));
    Instant gone = Instant::never();
    for (const Sight& sight : sights) {
      if (!sight.exists && began <= sight.asked) gone = std::min(gone, sight.answered);
    }
    expired += gone == Instant::never() ? 0 : 1;
    for (const Sight& sight : sights)
      EXPECT_FALSE(sight.exists && gone < sight.asked) << "round " << round;
  }
  EXPECT_GT(expired, 0U);
  is_over = true;
  ASSERT_TRUE(servers.cluster.run_for(2s));
}

}  // namespace
}  // namespace proa::redis
