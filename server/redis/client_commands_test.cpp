#include "server/redis/redis_fixture_test.hpp"

// CLIENT, idle clients and the limits of one client. The expected replies are those of Redis 7.0.

namespace proa::server {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::MatchesRegex;
using ::testing::Not;

struct ClientCommands : RedisServerTest {
  void run_for(Duration span) {
    const Instant until = scheduler.now() + span;
    while (scheduler.now() < until)
      settle();
  }
};

TEST_F(ClientCommands, ListShowsEveryClient) {
  start();
  Client& client = connect();
  Client& other = connect();
  ask(other, "CLIENT SETNAME other\r\nMULTI\r\nGET k\r\n");
  EXPECT_THAT(ask(client, "CLIENT LIST\r\n"),
              MatchesRegex("\\$[0-9]+\r\n"
                           "id=1 addr=client:1 laddr=server:7400 fd=-1 name= age=0 idle=0 flags=N "
                           "db=0 sub=0 psub=0 ssub=0 multi=-1 qbuf=[0-9]+ .* cmd=client\\|list "
                           "user=default redir=-1 resp=2 lib-name= lib-ver=\n"
                           "id=2 .* name=other .* flags=x .* multi=1 .* cmd=get .*\n\r\n"));
  EXPECT_THAT(ask(client, "CLIENT LIST ID 2 99\r\n"),
              AllOf(HasSubstr("id=2 "), Not(HasSubstr("id=1 "))));
  EXPECT_THAT(ask(client, "CLIENT INFO\r\n"), AllOf(HasSubstr("id=1 "), Not(HasSubstr("id=2 "))));
  EXPECT_THAT(ask(client, "CLIENT LIST TYPE normal\r\n"), HasSubstr("id=2 "));
  EXPECT_EQ(ask(client, "CLIENT LIST TYPE master\r\n"), "$0\r\n\r\n");
  EXPECT_EQ(ask(client, "CLIENT LIST TYPE x\r\n"), "-ERR Unknown client type 'x'\r\n");
  EXPECT_EQ(ask(client, "CLIENT LIST ID x\r\n"), "-ERR Invalid client ID\r\n");
  EXPECT_EQ(ask(client, "CLIENT LIST ID\r\n"), "-ERR syntax error\r\n");
}

TEST_F(ClientCommands, KillEndsTheChosenClients) {
  start();
  Client& client = connect();
  Client& second = connect();
  Client& third = connect();
  EXPECT_EQ(ask(client, "CLIENT KILL ID 2\r\n"), ":1\r\n");
  EXPECT_TRUE(second.ended);
  EXPECT_FALSE(third.ended);
  EXPECT_EQ(ask(client, "CLIENT KILL ID 2\r\n"), ":0\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL TYPE replica\r\n"), ":0\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL USER default\r\n"), ":1\r\n");
  EXPECT_TRUE(third.ended);
  EXPECT_EQ(ask(client, "CLIENT KILL TYPE normal SKIPME no\r\nPING\r\n"), ":1\r\n");
  EXPECT_TRUE(client.ended);
}

TEST_F(ClientCommands, KillHasAnOldForm) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "CLIENT KILL 1.2.3.4:5\r\n"), "-ERR No such client\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL client:1\r\n"), "+OK\r\n");
  EXPECT_TRUE(client.ended);
}

TEST_F(ClientCommands, KillRefusesWrongOptions) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "CLIENT KILL ID x\r\n"), "-ERR client-id should be greater than 0\r\n");
  EXPECT_EQ(ask(client, "CLIENT PAUSE 10000000000000 WRITE\r\nCLIENT UNPAUSE\r\n"),
            "+OK\r\n+OK\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL MAXAGE 99 SKIPME no\r\nCLIENT KILL MAXAGE 0\r\n"),
            ":0\r\n-ERR maxage should be greater than 0\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL TYPE x\r\n"), "-ERR Unknown client type 'x'\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL USER other\r\n"), "-ERR No such user 'other'\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL ID 9 SKIPME maybe\r\n"), "-ERR syntax error\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL ID 9 ADDR\r\n"), "-ERR syntax error\r\n");
}

// A client that loses its connection before the reply repeats the write.
TEST_F(ClientCommands, AKilledClientGetsTheAnswersToItsWrites) {
  start();
  Client& client = connect();
  Client& other = connect();
  send(other, "INCR n\r\n");
  EXPECT_EQ(ask(client, "PING\r\n").substr(0, 7), "+PONG\r\n");
  other.received.clear();
  send(other, "INCR n\r\n");
  send(client, "CLIENT KILL ID 2\r\n");
  EXPECT_FALSE(other.ended);
  answer();
  EXPECT_EQ(take_received(other), ":2\r\n");
  EXPECT_TRUE(other.ended);
}

TEST_F(ClientCommands, AKilledClientThatDoesNotReadLosesItsReplies) {
  start({.unsent_bytes_max = 1000});
  Client& client = connect();
  Client& other = connect();
  ask(client, "SET k " + std::string(20000, 'x') + "\r\n");
  other.reads = false;
  for (int i = 0; i < 20; ++i)
    ask(other, "GET k\r\n");
  EXPECT_EQ(ask(client, "CLIENT KILL ID 2\r\n"), ":1\r\n");
  EXPECT_THAT(ask(client, "CLIENT LIST\r\n"), HasSubstr("id=2 "));
  run_for(11s);
  EXPECT_THAT(ask(client, "CLIENT LIST\r\n"), Not(HasSubstr("id=2 ")));
}

TEST_F(ClientCommands, PauseDelaysAllCommands) {
  start();
  Client& client = connect();
  Client& other = connect();
  EXPECT_EQ(ask(client, "CLIENT PAUSE 1000\r\n"), "+OK\r\n");
  EXPECT_EQ(ask(other, "PING\r\nGET k\r\n"), "");
  run_for(1s);
  answer();
  EXPECT_EQ(take_received(other), "+PONG\r\n$-1\r\n");
}

TEST_F(ClientCommands, PauseMayDelayOnlyWrites) {
  start();
  Client& client = connect();
  Client& other = connect();
  EXPECT_EQ(ask(client, "CLIENT PAUSE 100000 WRITE\r\n"), "+OK\r\n");
  EXPECT_EQ(ask(other, "GET k\r\nSET k 1\r\nGET k\r\n"), "$-1\r\n");
  EXPECT_EQ(ask(client, "CLIENT UNPAUSE\r\n"), "+OK\r\n");
  answer();
  EXPECT_EQ(take_received(other), "+OK\r\n$1\r\n1\r\n");
  EXPECT_EQ(ask(client, "CLIENT PAUSE x\r\n"),
            "-ERR timeout is not an integer or out of range\r\n");
  EXPECT_EQ(ask(client, "CLIENT PAUSE -1\r\n"), "-ERR timeout is negative\r\n");
  EXPECT_EQ(ask(client, "CLIENT PAUSE 1 x\r\n"), "-ERR CLIENT PAUSE mode must be WRITE or ALL\r\n");
}

// The second pause waits for the end of the first one, and begins before the read goes on.
TEST_F(ClientCommands, APauseOfWritesDoesNotDelayAReadFromAnEarlierPause) {
  start();
  Client& client = connect();
  Client& reader = connect();
  Client& writer = connect();
  send(client, "CLIENT PAUSE 1000 ALL\r\nCLIENT PAUSE 60000 WRITE\r\n");
  send(reader, "GET k\r\n");
  send(writer, "SET k 1\r\n");
  run_for(1s);
  answer();
  EXPECT_EQ(take_received(client), "+OK\r\n+OK\r\n");
  EXPECT_EQ(take_received(reader), "$-1\r\n");
  EXPECT_EQ(take_received(writer), "");
}

TEST_F(ClientCommands, ReplyTurnsRepliesOff) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "CLIENT REPLY OFF\r\nPING\r\nSET k 1\r\nNOSUCH\r\nCLIENT REPLY SKIP\r\n"),
            "");
  EXPECT_EQ(ask(client, "CLIENT REPLY ON\r\nGET k\r\n"), "+OK\r\n$1\r\n1\r\n");
  EXPECT_EQ(ask(client, "CLIENT REPLY SKIP\r\nINCR k\r\nGET k\r\n"), "$1\r\n2\r\n");
  EXPECT_EQ(ask(client, "CLIENT REPLY x\r\n"), "-ERR syntax error\r\n");
}

TEST_F(ClientCommands, ReplySkipEndsWithARequestThatIsTooLarge) {
  start({.request = {.argument_bytes = 10}});
  Client& client = connect();
  const std::string large = "*2\r\n$4\r\nECHO\r\n$20000\r\n" + std::string(20000, 'x') + "\r\n";
  EXPECT_EQ(ask(client, "CLIENT REPLY SKIP\r\n" + large + "ECHO a\r\nECHO b\r\n"),
            "$1\r\na\r\n$1\r\nb\r\n");
}

TEST_F(ClientCommands, AnswerAsRedis) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "CLIENT ID\r\n"), ":1\r\n");
  EXPECT_EQ(ask(client, "CLIENT ID x\r\n"),
            "-ERR wrong number of arguments for 'client|id' command\r\n");
  EXPECT_EQ(ask(client, "CLIENT\r\n"), "-ERR wrong number of arguments for 'client' command\r\n");
  EXPECT_EQ(ask(client, "CLIENT|ID x\r\n"),
            "-ERR unknown command 'CLIENT|ID', with args beginning with: 'x' \r\n");
  EXPECT_EQ(ask(client, "CLIENT NO-TOUCH on\r\nCLIENT NO-EVICT off\r\n"), "+OK\r\n+OK\r\n");
  EXPECT_EQ(ask(client, "CLIENT NO-EVICT x\r\n"), "-ERR syntax error\r\n");
  EXPECT_EQ(ask(client, "CLIENT UNBLOCK 1\r\nCLIENT GETREDIR\r\n"), ":0\r\n:-1\r\n");
  EXPECT_EQ(ask(client,
                "CLIENT SETNAME a\r\nCLIENT GETNAME\r\nCLIENT SETNAME \"\"\r\nCLIENT GETNAME\r\n"),
            "+OK\r\n$1\r\na\r\n+OK\r\n$-1\r\n");
  EXPECT_THAT(ask(client, "CLIENT HELP\r\n"), HasSubstr("+ID\r\n+    "));
}

TEST_F(ClientCommands, UnreadRepliesToLocalCommandsOfATransactionCountAsMemory) {
  start({.unsent_bytes_max = 1000, .memory_max = 500'000});
  Client& client = connect();
  client.reads = false;
  std::string request = "MULTI\r\n";
  for (int i = 0; i < 50; ++i)
    request += "COMMAND\r\n";
  ask(client, request + "EXEC\r\n");
  Client& other = connect();
  EXPECT_THAT(ask(other, "SET k 1\r\n"), HasSubstr("-OOM"));
  ask(other, "CLIENT KILL ID 1\r\n");
  run_for(11s);
  EXPECT_EQ(ask(other, "SET k 1\r\n"), "+OK\r\n");
}

TEST_F(ClientCommands, IdleClientsAreDisconnected) {
  start({.idle_max = 10s});
  Client& idle = connect();
  Client& busy = connect();
  Client& waiting = connect();
  send(waiting, "INCR n\r\n");
  for (int i = 0; i < 3; ++i) {
    run_for(4s);
    EXPECT_EQ(idle.ended, i == 2);
    send(busy, "PING\r\n");
  }
  EXPECT_FALSE(busy.ended);
  EXPECT_FALSE(waiting.ended);
  EXPECT_THAT(idle.received, IsEmpty());
  answer();
  EXPECT_EQ(take_received(waiting), ":1\r\n");
}

TEST_F(ClientCommands, AClientThatQuitsAndDoesNotReadIsIdle) {
  start({.idle_max = 10s});
  Client& client = connect();
  ask(client, "SETRANGE k 500000 x\r\n");
  client.reads = false;
  ask(client, "GET k\r\nQUIT\r\n");
  run_for(21s);
  EXPECT_THAT(ask(connect(), "CLIENT LIST\r\n"), Not(HasSubstr("id=1 ")));
}

// The server gets no room meanwhile, as on Linux.
TEST_F(ClientCommands, AClientThatTakesBytesFromTheSocketIsNotIdle) {
  start({.idle_max = 2s});
  Client& client = connect();
  Client& other = connect();
  ask(client, "SETRANGE k 1000 x\r\n");
  client.reads = false;
  streams.options().bytes_per_second = 2000;
  for (int request = 0; request < 80; ++request) {
    ask(client, "GET k\r\n");
    send(other, "PING\r\n");
  }
  run_for(15s);
  EXPECT_TRUE(other.ended);
  streams.options().bytes_per_second = 0;
  EXPECT_THAT(ask(connect(), "CLIENT LIST\r\n"), HasSubstr("id=1 "));
  run_for(30s);
  EXPECT_THAT(ask(connect(), "CLIENT LIST\r\n"), Not(HasSubstr("id=1 ")));
}

TEST_F(ClientCommands, AClientIsIdleOnlyAfterItHasReadALongReplyAndShortOnes) {
  start({.idle_max = 2s});
  Client& client = connect();
  ask(client, "SETRANGE long 33000 x\r\nSETRANGE short 1000 x\r\n");
  streams.options().bytes_per_second = 20'000;
  ask(client, "GET long\r\n");
  streams.options().bytes_per_second = 2000;
  for (int request = 0; request < 15; ++request)
    ask(client, "GET short\r\n");
  run_for(9s);  // it has had all of it for less than 2 s
  streams.options().bytes_per_second = 0;
  EXPECT_THAT(ask(connect(), "CLIENT LIST\r\n"), HasSubstr("id=1 "));
  run_for(4s);
  EXPECT_THAT(ask(connect(), "CLIENT LIST\r\n"), Not(HasSubstr("id=1 ")));
}

TEST_F(ClientCommands, AClientThatIsPausedIsNotIdle) {
  start({.idle_max = 10s});
  Client& client = connect();
  Client& other = connect();
  ask(client, "CLIENT PAUSE 30000\r\n");
  send(other, "INCR n\r\n");
  run_for(25s);
  EXPECT_FALSE(other.ended);
  run_for(6s);
  answer();
  EXPECT_EQ(take_received(other), ":1\r\n");
}

TEST_F(ClientCommands, AValueOverTheLimitIsRefusedAndTheConnectionStaysOpen) {
  start({.request = {.argument_bytes = 1000, .request_bytes = 2000}});
  Client& client = connect();
  const std::string large =
      "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$20000\r\n" + std::string(20000, 'x') + "\r\n";
  send(client, "INCR n\r\n" + large + "INCR n\r\n");
  for (int i = 0; i < 5; ++i)
    answer();
  EXPECT_THAT(take_received(client),
              MatchesRegex(":1\r\n-ERR string exceeds maximum allowed size .*\r\n:2\r\n"));
  EXPECT_THAT(ask(client, "MULTI\r\n" + large + "EXEC\r\n"), HasSubstr("-EXECABORT"));
  EXPECT_FALSE(client.ended);
}

TEST_F(ClientCommands, TheDumpOfTheLargestValueCanBeRestored) {
  start({.request = {.argument_bytes = 20000}});
  Client& client = connect();
  ask(client, "SETRANGE k 19999 x\r\n");
  const std::string dump = ask(client, "DUMP k\r\n");
  EXPECT_EQ(ask(client, "*4\r\n$7\r\nrestore\r\n$1\r\nl\r\n$1\r\n0\r\n" + dump), "+OK\r\n");
  EXPECT_EQ(ask(client, "STRLEN l\r\n"), ":20000\r\n");
  EXPECT_THAT(ask(client, "*4\r\n$5\r\nSETEX\r\n$1\r\nl\r\n$1\r\n9\r\n" + dump),
              HasSubstr("-ERR string exceeds maximum allowed size"));
}

TEST_F(ClientCommands, TheRestOfAReadWaitsForTheClientAndLeavesItIdle) {
  start({.unsent_bytes_max = 1000, .idle_max = 10s});
  Client& client = connect();
  ask(client, "SETRANGE k 500000 x\r\n");
  client.reads = false;
  send(client, "GET k\r\nDUMP k\r\nDUMP k\r\nDUMP k\r\n");
  replica->read_reply_bytes = 1;
  answer();
  run_for(21s);
  EXPECT_THAT(replica->reads, IsEmpty());
  EXPECT_THAT(ask(connect(), "CLIENT LIST\r\n"), Not(HasSubstr("id=1 ")));
}

}  // namespace
}  // namespace proa::server
