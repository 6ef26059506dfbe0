#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::ContainsRegex;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Le;
using ::testing::Not;

struct ClientConnectionTest : RedisServerTest {};

/// RESTORE of one letter and so many copies of 264 bytes, which take 3 bytes each in the dump.
std::string restore_compressed(std::uint32_t copies) {
  std::string dump{"\0\xC3", 2};
  for (const std::uint32_t length : {2 + 3 * copies, 1 + 264 * copies}) {
    dump += '\x80';
    for (int shift = 24; shift >= 0; shift -= 8)
      dump += static_cast<char>(length >> shift);
  }
  dump.append("\0x", 2);
  for (std::uint32_t copy = 0; copy < copies; ++copy)
    dump.append("\xE0\xFF\0", 3);
  dump.append("\x0A\0", 2);
  std::uint64_t crc = 0;
  for (const char byte : dump) {
    crc ^= static_cast<std::uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit)
      crc = (crc >> 1) ^ (crc % 2 == 1 ? 0x95AC9329AC4BC9B5U : 0);
  }
  for (int shift = 0; shift < 64; shift += 8)
    dump += static_cast<char>(crc >> shift);
  return "*4\r\n$7\r\nRESTORE\r\n$1\r\nk\r\n$1\r\n0\r\n$" + std::to_string(dump.size()) + "\r\n" +
         dump + "\r\n";
}

TEST_F(ClientConnectionTest, PipelinedWritesGoToTheReplicaTogether) {
  start();
  Client& client = connect();
  send(client, "INCR n\r\nINCR n\r\nINCR n\r\n");
  std::size_t given = 0;
  for (const std::size_t batch : replica->write_batches)
    given += batch;
  EXPECT_EQ(given, 3U);
  EXPECT_EQ(take_received(client), "");
  answer();
  EXPECT_EQ(take_received(client), ":1\r\n:2\r\n:3\r\n");
}

TEST_F(ClientConnectionTest, RepliesLeaveInTheOrderOfTheRequests) {
  start();
  Client& client = connect();
  send(client, "INCR n\r\nPING\r\nINCR n\r\nECHO hi\r\n");
  ASSERT_EQ(replica->writes.size(), 2U);
  auto writes = std::exchange(replica->writes, {});
  replica->answer(writes[1]);
  settle();
  EXPECT_EQ(take_received(client), "");
  replica->answer(writes[0]);
  settle();
  EXPECT_EQ(take_received(client), ":2\r\n+PONG\r\n:1\r\n$2\r\nhi\r\n");
}

// A client expects to read what it has just written, and not what it writes afterwards.
TEST_F(ClientConnectionTest, APipelineOfWritesAndReadsIsOneRound) {
  start();
  Client& client = connect();
  send(client, "SET k 1\r\nGET k\r\nSET k 2\r\nGET k\r\nSTRLEN nothing\r\n");
  EXPECT_EQ(replica->writes.size(), 5U);
  EXPECT_EQ(replica->reads.size(), 0U);
  answer();
  EXPECT_EQ(take_received(client), "+OK\r\n$1\r\n1\r\n+OK\r\n$1\r\n2\r\n:0\r\n");
}

TEST_F(ClientConnectionTest, ReadsAfterAnsweredWritesNeedNoEntryOfTheLog) {
  start();
  Client& client = connect();
  ask(client, "SET k 1\r\n");
  send(client, "GET k\r\nGET k\r\n");
  EXPECT_EQ(replica->reads.size(), 2U);
  EXPECT_THAT(replica->write_batches, ElementsAre(1U));
}

// The earlier read may have a later place in the log than what the leader has applied now.
TEST_F(ClientConnectionTest, AReadDoesNotOvertakeOneInTheLog) {
  start();
  Client& client = connect();
  Client& other = connect();
  send(client, "SET k 1\r\nGET k\r\n");
  std::vector<Write> entries = std::exchange(replica->writes, {});
  ASSERT_EQ(entries.size(), 2U);
  replica->answer(entries[0]);
  settle();
  send(client, "GET k\r\n");
  for (Read& one : std::exchange(replica->reads, {}))
    one.done(replica->store.answer(one.query));
  ask(other, "SET k 2\r\n");
  replica->answer(entries[1]);
  settle();
  answer();
  EXPECT_EQ(take_received(client), "+OK\r\n$1\r\n2\r\n$1\r\n2\r\n");
}

// The replica answers batches in any order: it asks again for the first if the leader changes.
TEST_F(ClientConnectionTest, AReadDoesNotOvertakeAnEarlierBatchOfReads) {
  start();
  Client& client = connect();
  Client& other = connect();
  send(client, "GET k\r\n");
  std::vector<Read> first = std::exchange(replica->reads, {});
  ASSERT_EQ(first.size(), 1U);
  send(client, "GET k\r\n");
  send(client, "GET k\r\n");
  answer();
  ask(other, "SET k 1\r\n");
  first[0].done(replica->store.answer(first[0].query));
  settle();
  answer();
  EXPECT_EQ(take_received(client), "$1\r\n1\r\n$1\r\n1\r\n$1\r\n1\r\n");
  EXPECT_THAT(replica->read_batches, ElementsAre(1U, 2U));
}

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

// See also ReadsBeforeAWrite.
TEST_F(ClientConnectionTest, TheFirstWriteOfAServerWaitsForTheReadsBeforeIt) {
  start();
  Client& client = connect();
  send(client, "GET k\r\nSET k 1\r\nGET k\r\n");
  EXPECT_EQ(replica->reads.size(), 1U);
  EXPECT_EQ(replica->writes.size(), 0U);
  answer();
  EXPECT_EQ(replica->writes.size(), 2U);
  answer();
  EXPECT_EQ(take_received(client), "$-1\r\n+OK\r\n$1\r\n1\r\n");
}

// A read changes nothing, so its client may always repeat it.
TEST_F(ClientConnectionTest, AFailedReadBetweenWritesMayBeRepeated) {
  start();
  Client& client = connect();
  send(client, "INCR n\r\nGET n\r\n");
  for (Write& one : std::exchange(replica->writes, {}))
    one.done(fail(Error{.code = Errc::leadership_lost, .detail = "lost"}));
  settle();
  EXPECT_EQ(take_received(client),
            "-TIMEOUT outcome unknown: the write may or may not have happened: lost\r\n"
            "-TRYAGAIN not executed: lost\r\n");
}

TEST_F(ClientConnectionTest, AcceptsNoMoreCommandsThanTheLimit) {
  start({.commands_in_flight_max = 4});
  Client& client = connect();
  std::string text;
  for (int i = 0; i < 10; ++i)
    text += "INCR n\r\n";
  send(client, text);
  EXPECT_EQ(replica->writes.size(), 4U);
  answer();
  EXPECT_EQ(replica->writes.size(), 4U);
  answer();
  answer();
  EXPECT_EQ(take_received(client), ":1\r\n:2\r\n:3\r\n:4\r\n:5\r\n:6\r\n:7\r\n:8\r\n:9\r\n:10\r\n");
}

TEST_F(ClientConnectionTest, CountsTheZerosThatSetrangeMayAdd) {
  start({.bytes_in_flight_max = 10000, .memory_max = 20000});
  Client& client = connect();
  for (int key = 0; key < 10; ++key)
    client.to_send += "SETRANGE " + std::to_string(key) + " 6000 x\r\n";
  settle();
  EXPECT_EQ(replica->writes.size(), 2U);
  for (int round = 0; round < 5; ++round)
    answer();
  EXPECT_EQ(replica->store.key_count(), 4U);
  EXPECT_THAT(take_received(client), HasSubstr("-OOM"));
}

TEST_F(ClientConnectionTest, RefusesAPipelineOfCopiesAtTheMemoryLimit) {
  start({.memory_max = 20000});
  Client& client = connect();
  send(client, "SETRANGE k 6000 x\r\n");
  answer();
  for (int key = 0; key < 10; ++key)
    client.to_send += "COPY k " + std::to_string(key) + "\r\n";
  settle();
  for (int round = 0; round < 5; ++round)
    answer();
  EXPECT_EQ(replica->store.key_count(), 4U);
  EXPECT_THAT(take_received(client), HasSubstr("-OOM"));
}

TEST_F(ClientConnectionTest, TakesAsManyCopiesAsLargeValuesFit) {
  start({.memory_max = 5 * kv::kValueBytesMax + 20000});
  Client& client = connect();
  for (int key = 0; key < 10; ++key)
    client.to_send += "COPY k " + std::to_string(key) + "\r\n";
  settle();
  EXPECT_EQ(replica->writes.size(), 5U);
}

TEST_F(ClientConnectionTest, CountsACompressedDumpByItsValue) {
  start({.bytes_in_flight_max = 10000});
  Client& client = connect();
  const std::string request = restore_compressed(25);
  send(client, request + request + request);
  EXPECT_EQ(replica->writes.size(), 2U);
}

TEST_F(ClientConnectionTest, RefusesATransactionWhoseDumpsExpandBeyondAnEntry) {
  start();
  Client& client = connect();
  const std::string request = restore_compressed(100'000);
  client.to_send = "MULTI\r\n" + request + request + request + "EXEC\r\nPING\r\n";
  for (int round = 0; round < 1000 && !client.received.ends_with("+PONG\r\n"); ++round)
    settle();
  EXPECT_THAT(take_received(client), HasSubstr("-ERR the values that the transaction restores"));
  EXPECT_THAT(replica->writes, IsEmpty());
}

TEST_F(ClientConnectionTest, CountsRepliesThatWaitForAnEarlierOne) {
  start({.bytes_in_flight_max = 10000});
  Client& client = connect();
  Client& other = connect();
  std::string text = "GET k\r\n";
  for (int i = 0; i < 50; ++i)
    text += "ECHO " + std::string(1000, 'x') + "\r\n";
  client.to_send = text + "CLIENT SETNAME done\r\n";
  for (int i = 0; i < 50; ++i)
    settle();
  send(other, "CLIENT LIST\r\n");
  EXPECT_THAT(take_received(other), Not(HasSubstr("name=done")));
  for (int i = 0; i < 50; ++i)
    answer();
  send(other, "CLIENT LIST\r\n");
  EXPECT_THAT(take_received(other), HasSubstr("name=done"));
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
  answer();
  EXPECT_EQ(take_received(client), ":1\r\n-ERR Protocol error: expected '$', got ':'\r\n");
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

// The reads between the writes make each write wait for a reply that cannot be sent any more.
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

TEST_F(ClientConnectionTest, EncodesALongArrayOnlyAsFastAsTheClientReads) {
  start({.unsent_bytes_max = 10000});
  Client& other = connect();
  const std::string value(5000, 'x');
  ask(other, "SET k " + value + "\r\n");
  std::string request = "MGET";
  std::string reply = "*400\r\n";
  for (int i = 0; i < 200; ++i) {
    request += " k nothing";
    reply += "$5000\r\n" + value + "\r\n$-1\r\n";
  }
  request += "\r\n";
  const std::vector<std::pair<std::string, std::string>> cases = {
      {request, reply},
      {"MULTI\r\n" + request + request + "EXEC\r\n",
       "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n" + reply + reply},
      {"MULTI\r\n" + request + "PING\r\nEXEC\r\n",
       "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n" + reply + "+PONG\r\n"}};
  for (const auto& [requests, replies] : cases) {
    Client& client = connect();
    client.reads = false;
    ask(client, requests + "ECHO end\r\n");
    EXPECT_THAT(ask(other, "CLIENT LIST\r\n"), Not(ContainsRegex("obl=[0-9]{6}")));
    client.reads = true;
    for (int i = 0; i < 100; ++i)
      settle();
    EXPECT_TRUE(client.received == replies + "$3\r\nend\r\n") << client.received.size();
  }
}

// A follower gets a copy of the value for each read that follows a write.
TEST_F(ClientConnectionTest, CountsRepliesThatAreNotEncodedYet) {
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

}  // namespace
}  // namespace proa::server
