#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Le;

struct ClientConnectionTest : RedisServerTest {};

// A follower sends a batch to the leader in one call, whose size is limited.
TEST_F(ClientConnectionTest, ReadsThatWaitMakeNoBatchAboveAMebibyte) {
  start();
  Client& client = connect();
  for (int i = 0; i < 40; ++i)
    client.to_send += "GET " + std::string(60000, 'k') + "\r\n";
  for (int round = 0; round < 10; ++round) {
    for (int i = 0; i < 100; ++i)
      settle();
    answer();
  }
  EXPECT_EQ(take_received(client).size(), 40 * std::string_view{"$-1\r\n"}.size());
  EXPECT_THAT(replica->read_batches, Each(Le(17U)));
}

// Replies that a client does not read delay this client alone, and use no more memory than the
// limit.
TEST_F(ClientConnectionTest, AcceptsNothingFromAClientThatDoesNotRead) {
  start({.commands_in_flight_max = 10, .unsent_bytes_max = 1000});
  Client& client = connect();
  ask(client, "SET k " + std::string(5000, 'x') + "\r\n");
  client.reads = false;
  std::string text;
  for (int i = 0; i < 200; ++i)
    text += "GET k\r\n";
  client.to_send = text;
  for (int i = 0; i < 50; ++i)
    answer();
  std::size_t reads = 0;
  for (const std::size_t batch : replica->read_batches)
    reads += batch;
  EXPECT_LT(reads, 200U);

  Client& other = connect();
  EXPECT_EQ(ask(other, "PING\r\n"), "+PONG\r\n");
  client.to_send += "INCR n\r\n";
  for (int i = 0; i < 50; ++i)
    answer();
  EXPECT_EQ(replica->write_batches.size(), 1U);  // the SET

  client.reads = true;
  for (int i = 0; i < 500; ++i)
    answer();
  EXPECT_EQ(client.received.size(), 200 * (5000 + 9U) + 4);
  EXPECT_THAT(client.received.substr(client.received.size() - 4), ":1\r\n");
}

TEST_F(ClientConnectionTest, MalformedBytesEndTheConnectionAfterEarlierReplies) {
  start();
  Client& client = connect();
  Client& other = connect();
  send(client, "INCR n\r\n*1\r\n:5\r\nINCR n\r\n");
  EXPECT_FALSE(client.ended);  // an unanswered write is answered first
  EXPECT_EQ(ask(client, ""), ":1\r\n-ERR Protocol error: expected '$', got ':'\r\n");
  EXPECT_TRUE(client.ended);
  EXPECT_THAT(logger->lines, ElementsAre(HasSubstr("expected '$'")));
  EXPECT_EQ(ask(other, "INCR n\r\n"), ":2\r\n");
}

TEST_F(ClientConnectionTest, AnHttpRequestEndsTheConnection) {
  start();
  Client& client = connect();
  send(client, "GET / HTTP/1.1\r\nHost: localhost:7400\r\n\r\nSET k v\r\n");
  EXPECT_TRUE(client.ended);
  Client& other = connect();
  send(other, "POST / HTTP/1.1\r\nSET k v\r\n");
  EXPECT_TRUE(other.ended);
  EXPECT_THAT(replica->write_batches, IsEmpty());
  EXPECT_THAT(logger->lines, ElementsAre(HasSubstr("HTTP"), HasSubstr("HTTP")));
}

TEST_F(ClientConnectionTest, QuitAnswersEarlierRequestsBeforeItCloses) {
  start();
  Client& client = connect();
  send(client, "INCR n\r\nQUIT\r\nINCR n\r\n");
  EXPECT_FALSE(client.ended);
  answer();
  EXPECT_EQ(take_received(client), ":1\r\n+OK\r\n");
  EXPECT_TRUE(client.ended);
  EXPECT_EQ(replica->index, 1U);
}

TEST_F(ClientConnectionTest, AClientThatDisconnectsAffectsNoOther) {
  start();
  Client& client = connect();
  send(client, "INCR n\r\n");
  client.stream.reset();
  settle();
  answer();
  Client& other = connect();
  EXPECT_EQ(ask(other, "INCR n\r\n"), ":2\r\n");
}

// `printf PING | nc` ends its half of the connection after the last byte.
TEST_F(ClientConnectionTest, AClientThatHasEndedItsHalfGetsEveryReply) {
  start();
  Client& client = connect();
  client.to_send = "INCR n\r\nGET n\r\nINCR n\r\nPING\r\n";
  client.pump();
  while (!client.to_send.empty())
    client.pump();
  client.end_sending();
  settle();
  EXPECT_FALSE(client.ended);
  for (int i = 0; i < 3; ++i)
    answer();
  EXPECT_EQ(take_received(client), ":1\r\n$1\r\n1\r\n:2\r\n+PONG\r\n");
  EXPECT_TRUE(client.ended);
}

TEST_F(ClientConnectionTest, CarriesOutWhatArrivedFromAClientThatHasClosed) {
  start({.commands_in_flight_max = 10});
  Client& client = connect();
  std::string text;
  for (int i = 0; i < 100; ++i)
    text += "INCR n\r\nGET n\r\n";
  send(client, text);
  client.stream.reset();
  for (int i = 0; i < 200; ++i)
    answer();
  Client& other = connect();
  EXPECT_EQ(ask(other, "GET n\r\n"), "$3\r\n100\r\n");
  EXPECT_THAT(ask(other, "INFO clients\r\n"), HasSubstr("connected_clients:1\r\n"));
}

// Many clients read only when they have sent their whole pipeline.
TEST_F(ClientConnectionTest, EndsAfterTheClientHasStoppedSendingOrASecondLater) {
  start();
  Client& client = connect();
  send(client, "INCR n\r\nQUIT\r\n" + std::string(200000, '\n'));
  replica->answer_all();
  const Instant answered = scheduler.now();
  for (int i = 0; i < 100 && !client.ended; ++i)
    send(client, "INCR n\r\n");
  EXPECT_EQ(take_received(client), ":1\r\n+OK\r\n");
  EXPECT_GE(scheduler.now() - answered, std::chrono::seconds{1});
  EXPECT_LT(scheduler.now() - answered, std::chrono::seconds{2});
  EXPECT_THAT(replica->write_batches, ElementsAre(1U));
}

// A follower gets a copy of the value for each read that follows a write.
TEST_F(ClientConnectionTest, CountsUnsentValuesOfAnEntry) {
  start({.unsent_bytes_max = 10000, .memory_max = 1000000});
  Client& client = connect();
  Client& other = connect();
  ask(other, "SETRANGE k 50000 x\r\n");
  std::string text = "SET a 1\r\n";
  for (int i = 0; i < 40; ++i)
    text += "GET k\r\n";
  client.reads = false;
  ask(client, text);
  EXPECT_THAT(ask(other, "SET b 1\r\n"), HasSubstr("-OOM"));
  client.reads = true;
  for (int i = 0; i < 100; ++i)
    settle();
  EXPECT_EQ(ask(other, "SET b 1\r\n"), "+OK\r\n");
}

TEST_F(ClientConnectionTest, SendsTheLongValuesOfAReadWithoutCountingThem) {
  start({.unsent_bytes_max = 10000, .memory_max = 1000000});
  Client& client = connect();
  Client& other = connect();
  const std::string value(20'000, 'x');
  ask(other, "SET k " + value + "\r\n");
  client.reads = false;
  ask(client,
      "CLIENT REPLY SKIP\r\nGET k\r\nMGET" + repeated(" k nothing", 100) + "\r\nECHO end\r\n");
  EXPECT_EQ(ask(other, "SET b 1\r\n"), "+OK\r\n");
  client.reads = true;
  for (int i = 0; i < 100; ++i)
    settle();
  EXPECT_TRUE(client.received ==
              "*200\r\n" + repeated("$20000\r\n" + value + "\r\n$-1\r\n", 100) + "$3\r\nend\r\n");
}

}  // namespace
}  // namespace proa::server
