// Goal: a client has a true reply before its library sends a write again.

#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

struct SlowCluster : WholePipelineTest {
  Client& begin(std::string_view requests) {
    answer_limit = RedisServerOptions{}.answer_limit;
    start();
    Client& client = connect();
    client.to_send = requests;
    return client;
  }
  void pass(Duration time) {
    for (const Instant end = scheduler.now() + time; scheduler.now() < end;)
      settle();
  }
  /// The first word of each line.
  static std::vector<std::string> words(Client& client) {
    std::vector<std::string> all;
    const std::string text = take_received(client);
    for (std::size_t at = 0; at < text.size(); at = text.find('\n', at) + 1)
      all.push_back(text.substr(at, text.find_first_of(" \r", at) - at));
    return all;
  }
  void reset(Client& client) {
    streams.cut({"client:1"}, {"server:7400"}, ::proa::testing::StreamCut::reset);
    send(client, "\r\n");
  }

  static constexpr Duration kPromised = std::chrono::milliseconds{2400};
  static constexpr Duration kSecond = std::chrono::seconds{1};
};

TEST_F(SlowCluster, AWriteThatHasLeftHasAnUnknownOutcomeAndOnlyOneReply) {
  Client& client = begin("INCR n\r\n");
  pass(2 * kSecond);
  EXPECT_EQ(client.received, "");
  pass(kPromised - 2 * kSecond);
  EXPECT_THAT(take_received(client), StartsWith("-TIMEOUT outcome unknown: the write may"));
  EXPECT_EQ(ask(client, "INCR n\r\n"), ":2\r\n");
}

TEST_F(SlowCluster, AHeldWriteIsRefusedAndNeverExecuted) {
  replica->holds_writes = true;
  Client& client = begin("INCR n\r\n");
  pass(kPromised);
  EXPECT_THAT(take_received(client), StartsWith("-TRYAGAIN not executed"));
  EXPECT_EQ(ask(client, "INCR n\r\n"), ":1\r\n");
}

TEST_F(SlowCluster, RequestsBehindAnOverdueOneEndWithIt) {
  Client& client = begin("GET a\r\n");
  settle();
  send(client, "INCR n\r\n");
  send(client, "INCR n\r\nPING\r\n");
  pass(kPromised - std::chrono::milliseconds{150});
  EXPECT_THAT(words(client), ElementsAre("-TRYAGAIN", "-TRYAGAIN", "-TRYAGAIN", "+PONG"));
  EXPECT_EQ(ask(client, "INCR n\r\n"), ":1\r\n");
}

TEST_F(SlowCluster, ATransactionAfterAnOverdueWatchIsNotExecuted) {
  Client& client = begin("WATCH k\r\nMULTI\r\nINCR n\r\nEXEC\r\n");
  pass(kPromised);
  EXPECT_THAT(words(client), ElementsAre("-TRYAGAIN", "+OK", "+QUEUED", "*-1"));
  EXPECT_EQ(ask(client, "INCR n\r\n"), ":1\r\n");
}

TEST_F(SlowCluster, APausedWriteIsRefused) {
  Client& client = begin("CLIENT PAUSE 10000 WRITE\r\nINCR n\r\n");
  pass(kPromised);
  EXPECT_EQ(client.received, "+OK\r\n-TRYAGAIN not executed: CLIENT PAUSE holds this command\r\n");
  EXPECT_TRUE(replica->writes.empty());
}

TEST_F(SlowCluster, ALargeRequestGetsMoreTime) {
  Client& client =
      begin("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2097152\r\n" + std::string(2 << 20, 'v') + "\r\n");
  while (replica->writes.empty())
    settle();
  pass(3 * kSecond);
  EXPECT_EQ(client.received, "");
  pass(kSecond / 2);
  EXPECT_THAT(client.received, StartsWith("-TIMEOUT"));
}

TEST_F(SlowCluster, APipelineThatAdvancesIsNotEnded) {
  Client& client = begin(repeated("WATCH k\r\n", 80));
  EXPECT_EQ(ask(client, ""), repeated("+OK\r\n", 80));
}

TEST_F(SlowCluster, SaveAndTheRequestsBehindItTakeTheirTime) {
  Client& client = begin("SAVE\r\nINCR n\r\n");
  pass(3 * kSecond);
  replica->snapshots.at(0)({});
  pass(kSecond);
  answer();
  EXPECT_EQ(client.received, "+OK\r\n:1\r\n");
}

TEST_F(SlowCluster, AResetDropsAHeldWriteAndThoseBehindIt) {
  replica->holds_writes = true;
  Client& client = begin("INCR n\r\nWATCH k\r\nINCR n\r\n");
  pass(kSecond / 2);
  ASSERT_EQ(replica->writes.size(), 1U);
  reset(client);
  pass(kSecond / 2);
  answer();
  answer();
  answer();
  EXPECT_EQ(replica->executed(), 0U);
}

TEST_F(SlowCluster, AHeldWriteOfAHalfClosedConnectionIsExecuted) {
  replica->holds_writes = true;
  Client& client = begin("INCR n\r\n");
  settle();
  client.end_sending();
  pass(kSecond);
  answer();
  EXPECT_EQ(client.received, ":1\r\n");
}

TEST_F(SlowCluster, ARequestThatWaitsForABatchHasItsOwnTime) {
  Client& client = begin("INCR n\r\n");
  for (int round = 0; round < 5; ++round) {
    pass(kSecond / 2);
    send(client, "INCR n\r\n");
    pass(kSecond / 2);
    answer();
  }
  EXPECT_THAT(words(client), ElementsAre(":1", ":2", ":3", ":4", ":5"));
  pass(kPromised - kSecond / 2 - std::chrono::milliseconds{100});
  EXPECT_THAT(words(client), ElementsAre("-TIMEOUT"));
}

}  // namespace
}  // namespace proa::server
