#include <array>

#include "proa/testing/harness/sim_cluster.hpp"
#include "server/redis/pushes_fixture_test.hpp"
#include "server/replica/raft_replica.hpp"

namespace proa::server {
namespace {

using namespace std::chrono_literals;

/// Three simulated servers with Redis clients.
class ClusterMessages : public ::testing::Test {
 public:
  ~ClusterMessages() override {
    clients.clear();
    client_streams.reset();
    client_runtime->kill();
  }

  void start() {
    cluster.bootstrap_and_start();
    run_until([this] { return cluster.leader().has_value(); });
    run_for(1s);
    first = cluster.leader().value();
  }
  void run_until(Fn<bool()> is_reached) {
    const Instant end = cluster.scheduler().now() + 20s;
    do {
      for (const auto& client : clients)
        client->pump();
    } while (!is_reached() && cluster.scheduler().now() < end && cluster.step());
  }
  void run_for(Duration time) {
    run_until([this, end = cluster.scheduler().now() + time] {
      return cluster.scheduler().now() >= end;
    });
  }
  /// Server 0 is the first leader.
  Client& connect(std::size_t server) {
    Client& client = *clients.emplace_back(std::make_unique<Client>());
    client.dialing = client_streams->dial(
        cluster.client_address((first + server) % 3), 1s,
        [&client](Result<std::unique_ptr<Stream>> made) { client.stream = *std::move(made); });
    run_until([&client] { return client.stream != nullptr; });
    return client;
  }
  /// Returns as soon as something has arrived.
  std::string say(Client& client, std::string_view commands) {
    client.to_send += as_pipeline(commands);
    return next(client);
  }
  std::string next(Client& client) {
    run_until([&client] { return !client.received.empty(); });
    return heard(client);
  }

  testing::SimClusterOptions options() {
    testing::SimClusterOptions options{.seed = 1, .on_disk = false, .wire = testing::Wire::bytes};
    forward_writes(options.config);
    options.config.level = 1;  // of the first configuration
    options.adjust_config = [this](std::size_t, Config& config) { config.level = level; };
    options.make_fsm = [](std::size_t) { return std::make_shared<kv::Store>(); };
    options.make_service = [this](const testing::ProcessParts& parts) -> std::shared_ptr<void> {
      const auto replica =
          RaftReplica::create({.runtime = parts.runtime,
                               .raft = parts.raft,
                               .store = std::static_pointer_cast<kv::Store>(parts.fsm),
                               .self = cluster.server(parts.server).id,
                               .calls = parts.call_server->port()});
      replica->serve(*parts.call_server);
      Fn<void()> listen = [&] { PROA_ASSERT(parts.call_server->start().has_value()); };
      parts.runtime->run_on_loop(listen);
      auto server = std::make_shared<RedisServer>(parts.runtime, parts.clients, replica,
                                                  RedisServerOptions{});
      PROA_ASSERT(server->start().has_value());
      return server;
    };
    return options;
  }

  std::uint64_t level = kv::kLevel;
  std::size_t first = 0;
  testing::SimCluster cluster{options()};
  std::shared_ptr<testing::SimRuntime> client_runtime =
      std::make_shared<testing::SimRuntime>(cluster.scheduler(), testing::SimRuntimeOptions{}, 99);
  std::shared_ptr<StreamLayer> client_streams =
      cluster.streams().layer(client_runtime, {"client:1"});
  std::vector<std::unique_ptr<Client>> clients = {};
};

TEST_F(ClusterMessages, ReachAndCountTheSubscribersOfAllServers) {
  start();
  const std::array subscribers{&connect(0), &connect(1), &connect(2)};
  Client& publisher = connect(1);
  int count = 0;
  for (Client* const subscriber : subscribers) {
    ASSERT_EQ(say(publisher, "publish news early"), ":" + std::to_string(count));
    ASSERT_EQ(say(*subscriber, "subscribe news"), "*3 subscribe news :1");
    EXPECT_EQ(say(publisher, "pubsub numsub news"), "*2 news :" + std::to_string(++count));
  }
  run_for(10s);
  EXPECT_EQ(heard(*subscribers[0]), "*3 message news early *3 message news early");
  EXPECT_EQ(heard(*subscribers[2]), "");
  const Instant sent = cluster.scheduler().now();
  EXPECT_EQ(say(publisher, "publish news late"), ":3");
  EXPECT_EQ(next(*subscribers[2]), "*3 message news late");
  EXPECT_LT(cluster.scheduler().now() - sent, 30ms);
  EXPECT_EQ(say(*subscribers[2], "unsubscribe"), "*3 unsubscribe news :0");
  EXPECT_EQ(say(publisher, "pubsub numsub news"), "*2 news :2");
}

TEST_F(ClusterMessages, ANewLeaderCountsAllThatAreLeft) {
  start();
  const std::array subscribers{&connect(0), &connect(1), &connect(2)};
  const std::array askers{&connect(1), &connect(2)};
  for (Client* const subscriber : subscribers)
    say(*subscriber, "subscribe news");
  cluster.crash(first, testing::Crash::process);
  run_until([this] { return cluster.leader().has_value(); });
  for (Client* const asker : askers)
    asker->to_send = "pubsub numsub news\r\n";
  for (Client* const asker : askers)
    EXPECT_EQ(next(*asker), "*2 news :2");
  EXPECT_EQ(say(*askers[0], "publish news 1"), ":2");
  EXPECT_EQ(next(*subscribers[1]), "*3 message news 1");
  EXPECT_EQ(next(*subscribers[2]), "*3 message news 1");
}

TEST_F(ClusterMessages, AServerThatIsCutOffClosesSubscribersAndFlushesCaches) {
  start();
  Client& subscriber = connect(1);
  Client& tracker = connect(1);
  say(subscriber, "subscribe news");
  say(tracker, "hello 3");
  say(tracker, "client tracking on");
  for (const std::size_t other : {first, (first + 2) % 3}) {
    cluster.cut((first + 1) % 3, other, testing::CutMode::drop);
    cluster.cut(other, (first + 1) % 3, testing::CutMode::drop);
  }
  run_for(3s);
  EXPECT_FALSE(subscriber.ended);
  run_for(4s);
  EXPECT_TRUE(subscriber.ended);
  EXPECT_EQ(heard(tracker), ">2 invalidate _");
  EXPECT_EQ(say(connect(2), "pubsub numsub news"), "*2 news :0");
}

TEST_F(ClusterMessages, AreRefusedAtLevel1) {
  level = 1;
  start();
  Client& client = connect(1);
  for (const char* const command : {"subscribe news", "publish news 1", "pubsub numsub news"})
    EXPECT_THAT(say(client, command), ::testing::ContainsRegex("^-ERR .*upgrade")) << command;
  EXPECT_EQ(say(client, "set k v"), "+OK");
}

}  // namespace
}  // namespace proa::server
