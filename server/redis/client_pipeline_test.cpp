// Goal: a client may send a long pipeline before it reads, and the memory for that has a limit.
// Method: a client that does not read, on a stream that holds 64 KiB each way.

#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct UnreadPipeline : RedisServerTest {
  Client& connect_without_reading() {
    Client& client = connect();
    client.reads = false;
    return client;
  }
  void answer_for(int seconds) {
    const Instant until = scheduler.now() + std::chrono::seconds{seconds};
    while (scheduler.now() < until)
      answer();
  }
  std::string read_all(Client& client) {
    client.reads = true;
    answer_for(250);
    return take_received(client);
  }

  std::string long_echo = "ECHO " + std::string(993, 'x') + "\r\n";
  std::string long_reply = "$993\r\n" + std::string(993, 'x') + "\r\n";
};

TEST_F(UnreadPipeline, StoresRequestsWithLongRepliesUpToTheLimit) {
  start({.bytes_in_flight_max = 1'000'000, .unsent_bytes_max = 1000});
  Client& client = connect_without_reading();
  client.to_send = repeated(long_echo, 900);
  answer_for(25);
  EXPECT_EQ(client.to_send.size(), 0U);
  EXPECT_THAT(logger->lines, IsEmpty());
  client.to_send = repeated(long_echo, 3000);
  answer_for(25);
  EXPECT_GT(client.to_send.size(), 1'000'000U) << "beyond the limit";
  EXPECT_THAT(logger->lines, ElementsAre(HasSubstr("split that pipeline")));
  EXPECT_TRUE(read_all(client) == repeated(long_reply, 3900));
}

TEST_F(UnreadPipeline, ExecutesRequestsWithShortReplies) {
  start({.bytes_in_flight_max = 200'000, .unsent_bytes_max = 20'000});
  Client& client = connect_without_reading();
  std::string replies;
  for (int i = 1; i <= 10'000; ++i) {
    client.to_send += "INCR n\r\nPING\r\nGET nothing\r\nSET k " + std::string(50, 'x') + "\r\n";
    replies += ":" + std::to_string(i) + "\r\n+PONG\r\n$-1\r\n+OK\r\n";
  }
  answer_for(25);
  EXPECT_EQ(ask(connect(), "GET n\r\n"), "$5\r\n10000\r\n");
  EXPECT_TRUE(read_all(client) == replies);
  EXPECT_THAT(logger->lines, IsEmpty());
}

TEST_F(UnreadPipeline, StoresShortRepliesUpToTheLimit) {
  start({.commands_in_flight_max = 100, .bytes_in_flight_max = 100'000, .unsent_bytes_max = 2000});
  Client& client = connect_without_reading();
  client.to_send = repeated("SET k v\r\n", 40'000);
  answer_for(50);
  EXPECT_EQ(5 * replica->executed() / 10'000, 16U) << "the limit, and what the stream holds";
  EXPECT_TRUE(read_all(client) == repeated("+OK\r\n", 40'000));
}

TEST_F(UnreadPipeline, StoresNoRequestsThatOnlyWaitForTheLog) {
  start({.commands_in_flight_max = 100});
  Client& client = connect_without_reading();
  client.to_send = repeated("PING\r\n", 10'000);
  answer_for(1);
  client.to_send = repeated("SET k v\r\n", 100'000);
  answer_for(2);
  EXPECT_GT(client.to_send.size(), 500'000U);
}

TEST_F(UnreadPipeline, LeavesMemoryForOtherClients) {
  start({.unsent_bytes_max = 1000, .memory_max = 1'000'000});
  Client& client = connect_without_reading();
  client.to_send = repeated(long_echo, 3000);
  answer_for(25);
  EXPECT_EQ(ask(connect(), "SET k v\r\n"), "+OK\r\n");
  EXPECT_THAT(logger->lines, ElementsAre(HasSubstr("because of --memory-limit")));
}

TEST_F(UnreadPipeline, KeepsMemoryForRequestsWhoseDataWouldFillIt) {
  start({.commands_in_flight_max = 100,
         .bytes_in_flight_max = 200'000,
         .unsent_bytes_max = 4000,
         .memory_max = 2'000'000});
  Client& client = connect_without_reading();
  client.to_send = repeated("PING\r\n", 10'000);
  for (int key = 0; key < 10'000; ++key)
    client.to_send += "SETRANGE " + std::to_string(key) + " 900 x\r\n";
  answer_for(25);
  EXPECT_GT(replica->executed(), 1000U);
  EXPECT_EQ(client.to_send.size(), 0U);
}

TEST_F(UnreadPipeline, DoesNotWarnOfAClientWhileItReadsSlowly) {
  start({.bytes_in_flight_max = 100'000, .unsent_bytes_max = 1000});
  Client& client = connect_without_reading();
  client.to_send = repeated(long_echo, 3000);
  for (int i = 0; i < 5; ++i) {
    answer_for(3);
    client.reads = true;
    client.pump();
    client.reads = false;
  }
  EXPECT_THAT(logger->lines, IsEmpty());
  answer_for(6);
  EXPECT_THAT(logger->lines, ElementsAre(HasSubstr("has read no replies for 5")));
}

}  // namespace
}  // namespace proa::server
