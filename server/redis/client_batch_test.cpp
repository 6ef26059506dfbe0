#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

struct BatchOfAClient : WholePipelineTest {
  Client& begin(RedisServerOptions options = {}) {
    start(std::move(options));
    return connect();
  }
};

// A client expects to read what it has just written, and not what it writes afterwards.
TEST_F(BatchOfAClient, IsOneEntryIfItHasAWriteAndOtherwiseOneRead) {
  Client& client = begin();
  EXPECT_EQ(ask(client, "GET k\r\nSET k 1\r\nPING\r\nGET k\r\nNO\r\nINCR k\r\nECHO e\r\n"),
            "$-1\r\n+OK\r\n+PONG\r\n$1\r\n1\r\n-ERR unknown command 'NO'\r\n:2\r\n$1\r\ne\r\n");
  EXPECT_EQ(ask(client, "GET k\r\nPING\r\nSTRLEN k\r\n"), "$1\r\n2\r\n+PONG\r\n:1\r\n");
  EXPECT_THAT(replica->write_batches, ElementsAre(4U));
  EXPECT_THAT(replica->read_batches, ElementsAre(2U));
}

// The replica answers open batches in any order.
TEST_F(BatchOfAClient, TakesWhatHasArrivedWhileTheLastOneWasUnderWay) {
  Client& client = begin();
  for (const char* const request : {"GET n\r\n", "GET n\r\n", "INCR n\r\n", "GET n\r\n"})
    send(client, request);
  EXPECT_EQ(replica->reads.size() + replica->writes.size(), 1U);
  EXPECT_EQ(ask(client, ""), "$-1\r\n$-1\r\n:1\r\n$1\r\n1\r\n");
  EXPECT_THAT(replica->write_batches, ElementsAre(3U));
}

TEST_F(BatchOfAClient, HasNoMoreRequestsThanTheLimit) {
  Client& client = begin({.commands_in_flight_max = 4});
  EXPECT_EQ(ask(client, repeated("DEL n\r\n", 10)), repeated(":0\r\n", 10));
  EXPECT_THAT(replica->write_batches, ElementsAre(4U, 4U, 2U));
}

TEST_F(BatchOfAClient, GivesEachCommandItsDatabaseAndProtocol) {
  Client& client = begin();
  const std::string replies = ask(client,
                                  "SET k 1\r\nSELECT 15\r\nGET k\r\nHELLO 3\r\nGET k\r\nSELECT "
                                  "16\r\nINCR k\r\nSELECT 0\r\nINCR k\r\n");
  EXPECT_THAT(replies, StartsWith("+OK\r\n+OK\r\n$-1\r\n%7\r\n"));
  EXPECT_THAT(replies,
              ::testing::EndsWith("_\r\n-ERR DB index is out of range\r\n:1\r\n+OK\r\n:2\r\n"));
  EXPECT_THAT(replica->write_batches, ElementsAre(5U));
  EXPECT_EQ(ask(client, "SELECT 15\r\nRESET\r\nGET k\r\n"), "+OK\r\n+RESET\r\n$1\r\n2\r\n");
}

TEST_F(BatchOfAClient, IsAskedAgainForTheReadsThatWereNotAnswered) {
  Client& client = begin();
  ask(client, "SET k v\r\n");
  replica->read_reply_bytes = 1;
  EXPECT_EQ(
      ask(client, "GET k\r\nPING\r\nMULTI\r\nGET k\r\nGET x\r\nEXEC\r\nSTRLEN k\r\nPING\r\n"),
      "$1\r\nv\r\n+PONG\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n$1\r\nv\r\n$-1\r\n:1\r\n+PONG\r\n");
  EXPECT_THAT(replica->read_batches, ElementsAre(4U, 3U, 1U));
}

TEST_F(BatchOfAClient, AsksForTheRestOfAReadOnlyWhenTheClientHasRoom) {
  Client& client = begin({.unsent_bytes_max = 1000});
  ask(client, "SETRANGE k 9999 x\r\n");
  replica->read_reply_bytes = 1;
  client.reads = false;
  ask(client, repeated("GET k\r\n", 50));
  EXPECT_LT(replica->read_batches.size(), 20U);
  client.reads = true;
  EXPECT_EQ(ask(client, "").size(), 50 * 10'010U);
}

TEST_F(BatchOfAClient, HasManySlowReadsInAPartOnlyWhileTheirRepliesAreShort) {
  Client& client = begin();
  const std::string pipeline = repeated("DUMP k\r\nDEL x\r\n", 100);
  for (int round = 0; round < 2; ++round)
    EXPECT_EQ(ask(client, pipeline), repeated("$-1\r\n:0\r\n", 100));
  EXPECT_THAT(replica->write_batches, ElementsAre(32U, 64U, 104U, 200U));
  ask(client, "SETRANGE k 70000 x\r\nCLIENT REPLY OFF\r\nDUMP k\r\n");
  ask(client, repeated("DUMP k\r\n", 40));
  EXPECT_THAT(replica->read_batches, ElementsAre(16U, 16U, 8U));
}

TEST_F(BatchOfAClient, AsksAgainForTheLastReadsOfAnEntryIfItsRepliesWereTooLong) {
  Client& client = begin();
  const std::string too_long = "-ERR executed, but the reply is too large\r\n";
  send(client, "GET k\r\nSET k 1\r\nMULTI\r\nSTRLEN k\r\nGET k\r\nEXEC\r\nEXISTS k\r\n");
  Write write = std::move(std::exchange(replica->writes, {}).at(0));
  ASSERT_TRUE(replica->apply(write.batch));
  kv::Replies replies;
  for (const char* const reply :
       {too_long.c_str(), "+OK\r\n", ":1\r\n", too_long.c_str(), ":1\r\n"}) {
    replies.bytes.text += reply;
    replies.close();
  }
  write.done(replies);
  EXPECT_EQ(ask(client, ""),
            too_long + "+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n$1\r\n1\r\n:1\r\n");
  EXPECT_THAT(replica->write_batches, ElementsAre(5U));
  EXPECT_THAT(replica->read_batches, ElementsAre(3U));
}

TEST_F(BatchOfAClient, HasAnUnknownOutcomeIfRepliesAreMissing) {
  Client& client = begin();
  for (const auto end : {kv::Replies::End::done, kv::Replies::End::watched_changed}) {
    send(client, "INCR n\r\n");
    std::exchange(replica->writes, {}).at(0).done(kv::Replies{.end = end});
    EXPECT_THAT(ask(client, ""), StartsWith("-TIMEOUT outcome unknown"));
  }
}

kv::Replies so_many_ones(std::size_t count) {
  kv::Replies replies;
  for (; count > 0; --count) {
    replies.bytes.text += ":1\r\n";
    replies.close();
  }
  return replies;
}

TEST_F(BatchOfAClient, NamesItsUserOnlyIfItHasAScript) {
  Client& client = begin();
  for (const auto& [requests, user] : {std::pair{"EVAL s 0\r\n", "default"},
                                       {"MULTI\r\nFCALL f 0\r\nEXEC\r\n", "default"},
                                       {"INCR n\r\n", ""}}) {
    send(client, requests);
    kv::Batch batch;
    ASSERT_TRUE(batch.decode(replica->writes.at(0).batch));
    EXPECT_EQ(batch.user, user);
    fail_open(refusal(Errc::busy, "busy"));
  }
}

TEST_F(BatchOfAClient, WithAReadOnlyScriptIsAReadThatTheLoopDoesNotRun) {
  Client& client = begin();
  for (const char* const request : {"EVAL_RO s 0\r\n", "EVALSHA_RO s 0\r\n", "FCALL_RO f 0\r\n"}) {
    send(client, request);
    EXPECT_FALSE(replica->reads.at(0).is_fast) << request;
    fail_open(refusal(Errc::busy, "busy"));
  }
}

// A client such as go-redis would send all requests again if the first reply said TRYAGAIN.
TEST_F(BatchOfAClient, SendsTheRequestsBehindACutAgainAndTellsTheirOwnOutcome) {
  Client& client = begin();
  send(client, "EVAL s 0\r\nPING\r\nEVAL s 0\r\nINCR n\r\nGET n\r\n");
  for (int cut = 0; cut < 2; ++cut) {
    std::exchange(replica->writes, {}).at(0).done(so_many_ones(1));
    settle();
  }
  fail_open(refusal(Errc::busy, "busy"));
  EXPECT_EQ(take_received(client),
            ":1\r\n+PONG\r\n:1\r\n" + repeated("-TRYAGAIN not executed: busy\r\n", 2));
  EXPECT_THAT(replica->write_batches, ElementsAre(4U, 3U, 2U));
}

TEST_F(BatchOfAClient, IsNotSentAgainIfItIsCutInATransactionOrHasNoScript) {
  Client& client = begin();
  for (const char* const requests :
       {"MULTI\r\nEVAL s 0\r\nINCR n\r\nEXEC\r\n", "INCR n\r\nINCR n\r\n"}) {
    send(client, requests);
    std::exchange(replica->writes, {}).at(0).done(so_many_ones(1));
    EXPECT_THAT(ask(client, ""), HasSubstr("-TIMEOUT outcome unknown"));
  }
  EXPECT_THAT(replica->write_batches, ElementsAre(2U, 2U));
}

TEST_F(BatchOfAClient, HasABlockingCommandAloneUnlessItIsInATransaction) {
  Client& client = begin();
  EXPECT_EQ(ask(client, "RPUSH l a\r\nBLPOP l 0\r\nMULTI\r\nBLPOP l 0\r\nEXEC\r\nLLEN l\r\n"),
            ":1\r\n*2\r\n$1\r\nl\r\n$1\r\na\r\n+OK\r\n+QUEUED\r\n*1\r\n*-1\r\n:0\r\n");
  EXPECT_THAT(replica->write_batches, ElementsAre(1U, 1U, 2U));
}

TEST_F(BatchOfAClient, GetsOomOnlyForWhatAddsDataAndInFewRounds) {
  Client& client = begin();
  replica->keys_max = 0;
  const std::string transactions =
      "MULTI\r\nDEL k\r\nSET k 1\r\nEXEC\r\nMULTI\r\nDEL k\r\nEXEC\r\n";
  EXPECT_EQ(ask(client, repeated("GET k\r\nSET k 1\r\nDEL k\r\n", 100) + transactions),
            repeated("$-1\r\n" + kOutOfMemoryReply + ":0\r\n", 100) +
                "+OK\r\n+QUEUED\r\n+QUEUED\r\n-EXECABORT Transaction discarded because of: " +
                kOutOfMemoryReply.substr(1) + "+OK\r\n+QUEUED\r\n*1\r\n:0\r\n");
  EXPECT_LE(replica->write_batches.size(), 5U);
}

TEST_F(BatchOfAClient, TakesAsManyWritesAsFitAndTheMemoryThatItFrees) {
  Client& client = begin();
  replica->keys_max = 100;
  for (int key = 0; key < 1000; ++key)
    client.to_send += "SET " + std::to_string(key) + " v\r\n";
  EXPECT_TRUE(ask(client, "DEL 0\r\nSET last v\r\n") ==
              repeated("+OK\r\n", 100) + repeated(kOutOfMemoryReply, 900) + ":1\r\n+OK\r\n");
  EXPECT_LE(replica->write_batches.size(), 30U);
}

TEST_F(BatchOfAClient, FollowsTheMemoryLimitAndPolicyOfTheCluster) {
  Client& client = begin({.memory_max = 1'000'000});
  replica->bytes = 500'000;
  EXPECT_EQ(ask(client, "CONFIG SET maxmemory 100000\r\nCONFIG GET maxmemory\r\n"),
            "+OK\r\n*2\r\n$9\r\nmaxmemory\r\n$6\r\n100000\r\n");
  EXPECT_EQ(ask(client, "SET k v\r\n"), kOutOfMemoryReply);
  ask(client, "CONFIG SET maxmemory-policy allkeys-lru\r\n");
  EXPECT_EQ(ask(client, "SET k v\r\n"), "+OK\r\n");
  EXPECT_THAT(ask(client, "INFO memory\r\n"), HasSubstr("maxmemory_policy:allkeys-lru\r\n"));
  EXPECT_THAT(logger->lines, IsEmpty());
}

}  // namespace
}  // namespace proa::server
