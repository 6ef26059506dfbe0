#include "server/redis/open_writes.hpp"

#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using namespace std::chrono_literals;
using ::testing::EndsWith;
using ::testing::IsEmpty;

struct ManyOpenWrites : RedisServerTest {
  Client& pipeline(std::size_t writes, const std::string& request) {
    Client& client = connect();
    for (; writes > 0; --writes)
      client.to_send += request;
    for (int round = 0; round < 1000 && !client.to_send.empty(); ++round)
      settle();
    settle();
    return client;
  }
  Client& fill(RedisServerOptions options = {}) {
    options.commands_in_flight_max = 2 * OpenWrites::kWritesMax;
    start(options);
    return pipeline(OpenWrites::kWritesMax + 1000, "INCR n\r\n");
  }
  void answer_all_turns() {
    while (!replica->writes.empty() || !replica->reads.empty())
      answer();
  }
  void run_for(Duration span) {
    const Instant until = scheduler.now() + span;
    while (scheduler.now() < until)
      settle();
  }
};

TEST_F(ManyOpenWrites, WaitBeyondTheLimitAndAreAllExecuted) {
  Client& first = fill();
  Client& second = pipeline(1, "MULTI\r\nINCR m\r\nEXEC\r\nGET m\r\n");
  EXPECT_EQ(replica->open_commands(), OpenWrites::kWritesMax);
  EXPECT_EQ(take_received(second), "+OK\r\n+QUEUED\r\n");
  answer_all_turns();
  EXPECT_THAT(take_received(first),
              EndsWith(std::to_string(OpenWrites::kWritesMax + 1000) + "\r\n"));
  EXPECT_EQ(take_received(second), "*1\r\n:1\r\n$1\r\n1\r\n");
}

TEST_F(ManyOpenWrites, LetATransactionOfGetsPass) {
  fill();
  pipeline(1, "MULTI\r\nGET m\r\nEXEC\r\n");
  EXPECT_EQ(replica->reads.size(), 1U);
}

TEST_F(ManyOpenWrites, KeepATransactionOfGetsThatFollowsAnOpenWrite) {
  start({.commands_in_flight_max = 2 * OpenWrites::kWritesMax});
  send(pipeline(OpenWrites::kWritesMax, "INCR n\r\n"), "MULTI\r\nGET n\r\nEXEC\r\n");
  EXPECT_EQ(replica->open_commands(), OpenWrites::kWritesMax);
  EXPECT_THAT(replica->reads, IsEmpty());
}

TEST_F(ManyOpenWrites, AreNotLimitedWhileThereIsNoLeader) {
  fill();
  std::size_t open =
      OpenWrites::kWritesMax + 1000 - FakeReplica::commands_of(replica->writes.back());
  replica->now.leader = Server{.id = {"n2"}};  // or the rest of this pipeline would be refused
  replica->writes.back().done(refused(Errc::not_leader, "the leader cannot be reached"));
  replica->writes.pop_back();
  settle();
  EXPECT_EQ(replica->open_commands(), open);
  open -= FakeReplica::commands_of(replica->writes.back());
  replica->answer(replica->writes.back());
  replica->writes.pop_back();
  pipeline(1, "INCR n\r\n");
  EXPECT_EQ(replica->open_commands(), open);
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

TEST_F(ManyOpenWrites, MakeRoomAlsoWhenTheyFail) {
  fill();
  for (Write& one : std::exchange(replica->writes, {}))
    one.done(fail(Error{.code = Errc::leadership_lost, .detail = "lost"}));
  settle();
  EXPECT_EQ(replica->open_commands(), 1000U);
}

TEST_F(ManyOpenWrites, MakeRoomOnceWhenTheirClientIsKilled) {
  const Client& killed = fill();
  Client& other = pipeline(1, "CLIENT KILL ID 1\r\nINCR m\r\n");
  run_for(11s);
  ASSERT_TRUE(killed.ended);
  EXPECT_EQ(replica->open_commands(), OpenWrites::kWritesMax + 1);
  answer_all_turns();
  EXPECT_EQ(take_received(other), ":1\r\n:1\r\n");
  pipeline(OpenWrites::kWritesMax + 1, "INCR n\r\n");
  EXPECT_EQ(replica->open_commands(), OpenWrites::kWritesMax);
}

struct AClientThatAwaitsItsTurn : ManyOpenWrites {};

TEST_F(AClientThatAwaitsItsTurn, GetsEveryReplyAfterItHasEndedItsHalf) {
  fill();
  Client& client = pipeline(300, "INCR m\r\n");
  client.end_sending();
  settle();
  answer_all_turns();
  EXPECT_THAT(take_received(client), EndsWith(":299\r\n:300\r\n"));
  EXPECT_TRUE(client.ended);
}

// The server cannot tell this client from one that has ended only its half.
TEST_F(AClientThatAwaitsItsTurn, FreesItsPlaceOnceItsWritesAreExecutedIfItHasClosed) {
  fill({.clients_max = 2});
  pipeline(300, "INCR m\r\n").stream.reset();
  settle();
  answer_all_turns();
  EXPECT_EQ(ask(connect(), "GET m\r\n"), "$3\r\n300\r\n");
}

TEST_F(AClientThatAwaitsItsTurn, IsKilledAtOnceAndHoldsUpNoOther) {
  fill();
  const Client& killed = pipeline(1, "INCRBY m 10\r\n");
  Client& other = pipeline(1, "CLIENT KILL ID 2\r\nINCR m\r\n");
  EXPECT_TRUE(killed.ended);
  answer_all_turns();
  EXPECT_EQ(take_received(other), ":1\r\n:1\r\n");
}

TEST_F(AClientThatAwaitsItsTurn, IsNotIdle) {
  fill({.idle_max = 2s});
  Client& client = pipeline(1, "INCR m\r\n");
  run_for(3s);
  answer_all_turns();
  EXPECT_EQ(take_received(client), ":1\r\n");
  run_for(3s);
  EXPECT_TRUE(client.ended);
}

TEST_F(AClientThatAwaitsItsTurn, WritesNothingMoreAfterAStop) {
  const Client& first = fill();
  const Client& second = pipeline(1, "INCR m\r\n");
  bool stopped = false;
  server->stop([&stopped] { stopped = true; });
  answer_all_turns();
  run_for(2s);
  EXPECT_TRUE(stopped);
  EXPECT_EQ(replica->executed(), OpenWrites::kWritesMax);
  EXPECT_THAT(first.received, EndsWith(":" + std::to_string(OpenWrites::kWritesMax) + "\r\n"));
  EXPECT_THAT(second.received, IsEmpty());
}

}  // namespace
}  // namespace proa::server
