#include "kv/limits.hpp"
#include "server/redis/redis_fixture_test.hpp"

// MULTI, EXEC, DISCARD and WATCH. The expected replies are those of Redis 8.8.

namespace proa::server {
namespace {

using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::IsEmpty;
using ::testing::StartsWith;

struct TransactionTest : WholePipelineTest {
  /// Sends one line after the other, answers the replica's requests and returns all replies.
  std::string ask_all(Client& client, std::initializer_list<std::string_view> lines) {
    std::string replies;
    for (const std::string_view line : lines)
      replies += ask(client, std::string{line} + "\r\n");
    return replies;
  }
};

TEST_F(TransactionTest, IsOneWriteWithAllReplies) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "MULTI\r\nSET k v\r\nINCR k\r\nGET k\r\nDEL k x\r\n"),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n");
  EXPECT_THAT(replica->write_batches, IsEmpty());
  EXPECT_EQ(ask(client, "EXEC\r\n"),
            "*4\r\n+OK\r\n-ERR value is not an integer or out of range\r\n$1\r\nv\r\n:1\r\n");
  EXPECT_THAT(replica->write_batches, ElementsAre(4U));
  EXPECT_EQ(ask(client, "MULTI\r\nEXEC\r\nGET k\r\n"), "+OK\r\n*0\r\n$-1\r\n");
}

TEST_F(TransactionTest, GivesTheCommandsBehindHelloItsProtocol) {
  start();
  Client& client = connect();
  const std::string replies =
      ask(client,
          "MULTI\r\nGET k\r\nHELLO 3\r\nGET k\r\nHELLO 2 AUTH a b\r\nGET k\r\nEXEC\r\nGET k\r\n");
  EXPECT_THAT(replies, ::testing::HasSubstr("*5\r\n$-1\r\n%7\r\n"));
  EXPECT_THAT(replies, ::testing::HasSubstr("*0\r\n_\r\n-WRONGPASS"));
  EXPECT_THAT(replies, EndsWith("disabled.\r\n_\r\n_\r\n"));
}

TEST_F(TransactionTest, HoldsNoMoreCommandsOnceOneIsRefused) {
  start({.request = {.request_bytes = 100}});
  Client& client = connect();
  ask(client, "MULTI\r\nNO\r\n");
  EXPECT_EQ(ask(client, repeated("SET k v\r\n", 20)), repeated("+QUEUED\r\n", 20));
  EXPECT_THAT(ask(client, "EXEC\r\n"), StartsWith("-EXECABORT"));
}

TEST_F(TransactionTest, OfGetsIsOneRead) {
  start();
  Client& client = connect();
  ask(client, "SET k v\r\n");
  EXPECT_EQ(ask(client, "MULTI\r\nGET k\r\nGET x\r\nEXEC\r\n"),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n$1\r\nv\r\n$-1\r\n");
  ask(client, "HELLO 3\r\n");
  EXPECT_EQ(ask(client, "MULTI\r\nGET x\r\nEXEC\r\n"), "+OK\r\n+QUEUED\r\n*1\r\n_\r\n");
  EXPECT_THAT(replica->read_batches, ElementsAre(2U, 1U));
  EXPECT_THAT(replica->write_batches, ElementsAre(1U));
}

TEST_F(TransactionTest, OfGetsIsNotExecutedAfterAChangeOfAWatchedKey) {
  start();
  EXPECT_THAT(ask_all(connect(), {"WATCH k", "SET k v", "MULTI", "GET k", "EXEC"}),
              EndsWith("+QUEUED\r\n*-1\r\n"));
}

TEST_F(TransactionTest, OfGetsRefusesOnlyTheOneWithALongKey) {
  start();
  Client& client = connect();
  const std::string key(kv::kKeyBytesMax + 1, 'k');
  client.to_send = "MULTI\r\n*2\r\n$3\r\nGET\r\n$65537\r\n" + key + "\r\nGET k\r\nEXEC\r\n";
  for (int i = 0; i < 50; ++i)
    answer();
  EXPECT_THAT(take_received(client),
              EndsWith("*2\r\n-ERR the key is longer than 65536 bytes\r\n$-1\r\n"));
}

TEST_F(TransactionTest, WithAnUnknownCommandIsNotExecuted) {
  start();
  Client& client = connect();
  const std::string abort = "-EXECABORT Transaction discarded because of previous errors.\r\n";
  EXPECT_EQ(ask(client, "MULTI\r\nINCR n\r\nNOSUCH\r\nEXEC\r\n"),
            "+OK\r\n+QUEUED\r\n-ERR unknown command 'NOSUCH'\r\n" + abort);
  EXPECT_EQ(ask(client, "MULTI\r\nCLIENT FOO\r\nEXEC\r\n"),
            "+OK\r\n-ERR unknown subcommand 'FOO'. Try CLIENT HELP.\r\n" + abort);
  EXPECT_EQ(ask(client, "MULTI\r\nSAVE\r\nEXEC\r\n"),
            "+OK\r\n-ERR Command not allowed inside a transaction\r\n" + abort);
  EXPECT_EQ(ask(client, "MULTI\r\nEXEC x\r\nEXEC\r\n"),
            "+OK\r\n-EXECABORT Transaction discarded because of: wrong number of arguments for "
            "'exec' command\r\n-ERR EXEC without MULTI\r\n");
  EXPECT_EQ(ask(client, "MULTI\r\nINCR n\r\nDISCARD\r\nEXEC\r\nDISCARD\r\n"),
            "+OK\r\n+QUEUED\r\n+OK\r\n-ERR EXEC without MULTI\r\n-ERR DISCARD without MULTI\r\n");
  EXPECT_THAT(replica->write_batches, IsEmpty());
}

TEST_F(TransactionTest, GoesOnAfterMultiOrWatchInside) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "MULTI\r\nMULTI\r\nWATCH k\r\nPING\r\nEXEC\r\n"),
            "+OK\r\n-ERR MULTI calls can not be nested\r\n-ERR WATCH inside MULTI is not "
            "allowed\r\n+QUEUED\r\n*1\r\n+PONG\r\n");
}

// Redis checks these arguments only when it runs the command.
TEST_F(TransactionTest, RunsTheOtherCommandsIfOneHasWrongArguments) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "MULTI\r\nINCRBY n x\r\nINCR n\r\nEXEC\r\n"),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n-ERR value is not an integer or out of range\r\n"
            ":1\r\n");
}

TEST_F(TransactionTest, HasALimit) {
  start({.request = {.request_bytes = 100}});
  Client& client = connect();
  const std::string value(60, 'x');
  EXPECT_EQ(ask(client, "MULTI\r\nSET k " + value + "\r\nSET l " + value + "\r\nEXEC\r\n"),
            "+OK\r\n+QUEUED\r\n-ERR the transaction is too large\r\n"
            "-EXECABORT Transaction discarded because of previous errors.\r\n");
}

TEST_F(TransactionTest, LimitsTheRepliesOfCommandsWithoutKeys) {
  start({.bytes_in_flight_max = 1000});
  Client& client = connect();
  ask(client, "MULTI\r\nCOMMAND DOCS client\r\nCLIENT SETNAME me\r\nINCR n\r\n");
  client.to_send = "EXEC\r\n";
  for (int i = 0; i < 50; ++i)
    answer();
  EXPECT_THAT(
      take_received(client),
      EndsWith("-ERR not executed: the replies of the transaction are too large\r\n:1\r\n"));
  EXPECT_EQ(ask(client, "CLIENT GETNAME\r\n"), "$-1\r\n");
}

TEST_F(TransactionTest, WithAnUnknownOutcomeSaysSo) {
  start();
  Client& client = connect();
  send(client, "MULTI\r\nINCR n\r\nPING\r\nEXEC\r\nPING\r\n");
  fail_open({.code = Errc::leadership_lost, .detail = "lost"});
  EXPECT_THAT(take_received(client),
              StartsWith("+OK\r\n+QUEUED\r\n+QUEUED\r\n-TIMEOUT outcome unknown"));
}

TEST_F(TransactionTest, IsNotExecutedAfterAChangeOfAWatchedKey) {
  start();
  Client& client = connect();
  Client& other = connect();
  EXPECT_EQ(ask_all(client, {"WATCH k l", "GET k", "MULTI", "SET k mine"}),
            "+OK\r\n$-1\r\n+OK\r\n+QUEUED\r\n");
  ask(other, "SET l theirs\r\n");
  EXPECT_EQ(ask(client, "EXEC\r\n"), "*-1\r\n");
  EXPECT_EQ(ask_all(client, {"GET k", "MULTI", "SET k mine", "EXEC"}),
            "$-1\r\n+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n");
}

TEST_F(TransactionTest, IsExecutedIfNoWatchedKeyHasChanged) {
  start();
  Client& client = connect();
  Client& other = connect();
  ask(client, "SET k 1\r\n");
  EXPECT_EQ(ask_all(client, {"WATCH k nothing", "MULTI", "INCR k"}), "+OK\r\n+OK\r\n+QUEUED\r\n");
  ask(other, "SET unwatched x\r\n");
  EXPECT_EQ(ask(client, "EXEC\r\n"), "*1\r\n:2\r\n");
}

// The client's own write counts, too, and the nil has the form of the protocol.
TEST_F(TransactionTest, ForgetsWatchedKeysAtItsEnd) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask_all(client, {"WATCH k", "SET k 1", "MULTI", "EXEC"}),
            "+OK\r\n+OK\r\n+OK\r\n*-1\r\n");
  EXPECT_EQ(ask_all(client, {"WATCH k", "SET k 1", "UNWATCH", "MULTI", "PING", "EXEC"}),
            "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n+PONG\r\n");
  EXPECT_EQ(ask_all(client, {"WATCH k", "SET k 1", "MULTI", "DISCARD", "MULTI", "PING", "EXEC"}),
            "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n+PONG\r\n");
  ask(client, "HELLO 3\r\n");
  EXPECT_EQ(ask_all(client, {"WATCH k", "SET k 1", "MULTI", "PING", "EXEC"}),
            "+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n_\r\n");
}

// A key must not change between WATCH and the reads after it unnoticed.
TEST_F(TransactionTest, RequestsAfterWatchWaitForItsReply) {
  start();
  Client& client = connect();
  send(client, "SET k 1\r\nWATCH k\r\nGET k\r\n");
  EXPECT_EQ(replica->writes.size(), 1U);
  EXPECT_THAT(replica->reads, IsEmpty());
  answer();
  EXPECT_EQ(replica->reads.size(), 1U);
  answer();
  answer();
  EXPECT_EQ(take_received(client), "+OK\r\n+OK\r\n$1\r\n1\r\n");
}

TEST_F(TransactionTest, IsNotExecutedAfterAWatchThatWasRefused) {
  start();
  Client& client = connect();
  const std::string key(kv::kKeyBytesMax + 1, 'k');
  const std::string watch = "*2\r\n$5\r\nWATCH\r\n$" + std::to_string(key.size()) + "\r\n" + key;
  EXPECT_TRUE(ask(client, watch + "\r\nMULTI\r\nINCR a\r\nEXEC\r\n").ends_with("*-1\r\n"));
}

TEST_F(TransactionTest, IsNotExecutedAfterAWatchThatWasSkippedForItsSize) {
  start({.request = {.request_bytes = 100}});
  Client& client = connect();
  const std::string rest =
      "\r\n$200\r\n" + std::string(200, 'k') + "\r\nMULTI\r\nINCR a\r\nEXEC\r\n";
  EXPECT_TRUE(ask(client, "*2\r\n$5\r\nwatch" + rest).ends_with("*-1\r\n"));
  EXPECT_TRUE(ask(client, "*2\r\n$3\r\nGET" + rest).ends_with("*1\r\n:1\r\n"));
}

// redis-py sends no UNWATCH then, and gives the connection to other code.
TEST_F(TransactionTest, IsExecutedIfTheClientHasSeenThatItsWatchFailed) {
  start();
  Client& client = connect();
  send(client, "WATCH a\r\n");
  fail_open(refusal(Errc::busy, "full"));
  take_received(client);
  EXPECT_EQ(ask(client, "MULTI\r\nINCR a\r\nEXEC\r\n"), "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
}

TEST_F(TransactionTest, ForgetsAWatchThatFailedAsItForgetsWatchedKeys) {
  start();
  Client& client = connect();
  for (const std::string_view forget : {"UNWATCH\r\n", "MULTI\r\nDISCARD\r\n", "RESET\r\n"}) {
    send(client, "WATCH a\r\nPING\r\n");
    fail_open(refusal(Errc::busy, "full"));
    ask(client, forget);
    EXPECT_EQ(ask(client, "MULTI\r\nPING\r\nEXEC\r\n"), "+OK\r\n+QUEUED\r\n*1\r\n+PONG\r\n");
  }
}

TEST_F(TransactionTest, GetsAllItsRepliesTogetherIfItIsShort) {
  start();
  Client& client = connect();
  for (const std::size_t commands : {1U, 16U, 20U}) {
    const std::string early = "+OK\r\n" + repeated("+QUEUED\r\n", commands);
    send(client, "MULTI\r\n" + repeated("DEL k\r\n", commands) + "EXEC\r\n");
    EXPECT_EQ(client.received, commands <= 16 ? "" : early);
    EXPECT_EQ(ask(client, ""),
              early + "*" + std::to_string(commands) + "\r\n" + repeated(":0\r\n", commands));
  }
}

TEST_F(TransactionTest, SharesABatchWithOthersUnlessItWatchesKeys) {
  start();
  Client& client = connect();
  const std::string both = "MULTI\r\nINCR n\r\nINCR n\r\nEXEC\r\n";
  EXPECT_THAT(ask(client, both + "GET n\r\n" + both), EndsWith("*2\r\n:3\r\n:4\r\n"));
  EXPECT_THAT(ask(client, "WATCH k\r\nINCR k\r\n" + both + "INCR n\r\n"),
              EndsWith("*-1\r\n:5\r\n"));
  EXPECT_THAT(replica->write_batches, ElementsAre(5U, 1U, 2U, 1U));
}

TEST_F(TransactionTest, MayHaveCommandsOfTheServer) {
  start();
  Client& client = connect();
  EXPECT_THAT(
      ask(client,
          "MULTI\r\nSET k v\r\nCLIENT SETNAME me\r\nSELECT 16\r\nGET k\r\nSELECT 1\r\n"
          "INCR k\r\nEXEC\r\nCLIENT GETNAME\r\nGET k\r\n"),
      EndsWith("*6\r\n+OK\r\n+OK\r\n-ERR DB index is out of range\r\n$1\r\nv\r\n+OK\r\n:1\r\n"
               "$2\r\nme\r\n$1\r\n1\r\n"));
  EXPECT_THAT(ask(client, "MULTI\r\nTIME\r\nECHO x\r\nEXEC\r\n"),
              StartsWith("+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n*2\r\n$"));
}

TEST_F(TransactionTest, WatchesAKeyInTheDatabaseOfItsWatchAndSelectsNoneIfItFails) {
  start();
  EXPECT_THAT(ask_all(connect(), {"SELECT 1", "WATCH k", "SET k v", "SELECT 0", "MULTI", "SELECT 1",
                                  "EXEC", "GET k"}),
              EndsWith("*-1\r\n$-1\r\n"));
}

// A client that sends a pipeline sees the error of WATCH too late.
TEST_F(TransactionTest, IsNotExecutedAfterAWatchThatFailed) {
  start();
  Client& client = connect();
  send(client, "WATCH a b\r\nMULTI\r\nINCR a\r\nEX");
  fail_open(refusal(Errc::not_leader, "no leader"));
  EXPECT_THAT(ask(client, "EC\r\n"), EndsWith("no leader\r\n+OK\r\n+QUEUED\r\n*-1\r\n"));
  EXPECT_EQ(ask(client, "MULTI\r\nINCR a\r\nEXEC\r\n"), "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
}

}  // namespace
}  // namespace proa::server
