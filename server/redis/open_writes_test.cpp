#include "server/redis/open_writes.hpp"

#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::EndsWith;

struct ManyOpenWrites : RedisServerTest {
  Client& pipeline(std::size_t writes, const std::string& request) {
    Client& client = connect();
    for (; writes > 0; --writes)
      client.to_send += request;
    while (!client.to_send.empty())
      settle();
    settle();
    return client;
  }
  Client& fill() {
    start({.commands_in_flight_max = 2 * OpenWrites::kWritesMax});
    return pipeline(OpenWrites::kWritesMax + 1000, "INCR n\r\n");
  }
};

TEST_F(ManyOpenWrites, WaitBeyondTheLimitAndAreAllExecuted) {
  Client& first = fill();
  Client& second = pipeline(1, "MULTI\r\nINCR m\r\nEXEC\r\nGET m\r\n");
  EXPECT_EQ(replica->writes.size(), OpenWrites::kWritesMax);
  EXPECT_EQ(take_received(second), "+OK\r\n+QUEUED\r\n");
  for (int round = 0; round < 10; ++round)
    answer();
  EXPECT_THAT(take_received(first),
              EndsWith(std::to_string(OpenWrites::kWritesMax + 1000) + "\r\n"));
  EXPECT_EQ(take_received(second), "*1\r\n:1\r\n$1\r\n1\r\n");
}

TEST_F(ManyOpenWrites, AreNotLimitedWhileThereIsNoLeader) {
  fill();
  replica->writes.back().done(refused(Errc::not_leader, "no leader is known"));
  replica->writes.pop_back();
  settle();
  EXPECT_EQ(replica->writes.size(), OpenWrites::kWritesMax + 999);
  replica->answer(replica->writes.back());
  replica->writes.pop_back();
  pipeline(1, "INCR n\r\n");
  EXPECT_EQ(replica->writes.size(), OpenWrites::kWritesMax + 998);
}

TEST_F(ManyOpenWrites, DoNotHoldUpTheReadsOfOtherClients) {
  fill();
  Client& reader = pipeline(1, "PING\r\nGET n\r\n");
  EXPECT_EQ(take_received(reader), "+PONG\r\n");
  EXPECT_EQ(replica->reads.size(), 1U);
}

TEST_F(ManyOpenWrites, LetAClientWithOneWritePassALongPipeline) {
  fill();
  Client& single = pipeline(1, "INCR n\r\n");
  answer();
  answer();
  const std::size_t place = OpenWrites::kWritesMax + OpenWrites::kWritesPerShare + 1;
  EXPECT_EQ(take_received(single), ":" + std::to_string(place) + "\r\n");
}

}  // namespace
}  // namespace proa::server
