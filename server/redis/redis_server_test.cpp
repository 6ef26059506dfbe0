#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

TEST_F(RedisServerTest, RefusesWithTheErrorsOfRedis) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "NOSUCH a b\r\n"),
            "-ERR unknown command 'NOSUCH', with args beginning with: 'a' 'b' \r\n");
  EXPECT_EQ(ask(client, "GET\r\n"), "-ERR wrong number of arguments for 'get' command\r\n");
  EXPECT_EQ(ask(client, "CLIENT NOSUCH\r\n"),
            "-ERR unknown subcommand 'NOSUCH'. Try CLIENT HELP.\r\n");
  EXPECT_THAT(replica->write_batches, IsEmpty());
}

TEST_F(RedisServerTest, AnErrorSaysWhetherTheWriteWasExecuted) {
  start();
  Client& client = connect();
  for (const Error& error : {Error{.code = Errc::leadership_lost, .detail = "lost"},
                             refusal(Errc::not_leader, "no leader"), refusal(Errc::busy, "full")}) {
    send(client, "INCR n\r\n");
    fail_open(error);
  }
  EXPECT_EQ(take_received(client),
            "-TIMEOUT outcome unknown: the write may or may not have happened: lost\r\n"
            "-CLUSTERDOWN not executed: no leader\r\n"
            "-TRYAGAIN not executed: full\r\n");
}

TEST_F(RedisServerTest, StopAnswersTheRequestsThatHaveArrivedAndThenCloses) {
  start();
  Client& client = connect();
  Client& idle = connect();
  send(client, "INCR n\r\n");
  send(client, "INCR n\r\n");
  bool stopped = false;
  server->stop([&stopped] { stopped = true; });
  settle();
  EXPECT_TRUE(idle.ended);
  EXPECT_FALSE(client.ended);
  EXPECT_FALSE(stopped);
  EXPECT_EQ(ask(client, "INCR n\r\n"), ":1\r\n:2\r\n");
  EXPECT_TRUE(client.ended);
  EXPECT_TRUE(stopped);
}

TEST_F(RedisServerTest, RefusesClientsBeyondTheLimit) {
  start({.clients_max = 1});
  Client& first = connect();
  Client& second = connect();
  EXPECT_EQ(take_received(second), "-ERR max number of clients reached\r\n");
  EXPECT_TRUE(second.ended);
  EXPECT_EQ(ask(first, "PING\r\n"), "+PONG\r\n");
}

TEST_F(RedisServerTest, HelloChoosesTheProtocol) {
  start();
  Client& client = connect();
  const std::string hello = ask(client, "HELLO 3 SETNAME me\r\n");
  EXPECT_THAT(hello, StartsWith("%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n"));
  EXPECT_THAT(hello, HasSubstr("$5\r\nproto\r\n:3\r\n"));
  EXPECT_THAT(hello, HasSubstr("$4\r\nrole\r\n$6\r\nmaster\r\n$7\r\nmodules\r\n*0\r\n"));
  EXPECT_EQ(ask(client, "GET nothing\r\n"), "_\r\n");
  EXPECT_EQ(ask(client, "CLIENT GETNAME\r\n"), "$2\r\nme\r\n");
  EXPECT_EQ(ask(client, "HELLO 4\r\n"), "-NOPROTO unsupported protocol version\r\n");
  EXPECT_EQ(ask(client, "RESET\r\n"), "+RESET\r\n");
  EXPECT_EQ(ask(client, "GET nothing\r\n"), "$-1\r\n");
}

// URLs such as redis://default:secret@host make a client log in.
TEST_F(RedisServerTest, TakesAnyPasswordOfTheDefaultUser) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "AUTH default secret\r\n"), "+OK\r\n");
  EXPECT_THAT(ask(client, "AUTH secret\r\n"), StartsWith("-ERR AUTH <password> called without"));
  EXPECT_THAT(ask(client, "AUTH someone secret\r\n"), StartsWith("-WRONGPASS "));
  EXPECT_EQ(ask(client, "AUTH default secret more\r\n"), "-ERR syntax error\r\n");
  EXPECT_THAT(ask(client, "HELLO 3 AUTH someone secret\r\n"), StartsWith("-WRONGPASS "));
  EXPECT_THAT(ask(client, "HELLO 3 AUTH default secret SETNAME me\r\n"), StartsWith("%7\r\n"));
  EXPECT_EQ(ask(client, "CLIENT GETNAME\r\n"), "$2\r\nme\r\n");
}

// Clients that look for a server to write to ask a replica whether it takes writes.
TEST_F(RedisServerTest, AFollowerSaysThatItTakesWrites) {
  start();
  replica->now.role = Role::follower;
  Client& client = connect();
  EXPECT_EQ(ask(client, "CONFIG GET replica-read-only\r\n"),
            "*2\r\n$17\r\nreplica-read-only\r\n$2\r\nno\r\n");
  EXPECT_EQ(ask(client, "CONFIG GET slave-read-only\r\n"),
            "*2\r\n$15\r\nslave-read-only\r\n$2\r\nno\r\n");
  EXPECT_THAT(ask(client, "INFO replication\r\n"), HasSubstr("slave_read_only:0\r\n"));
}

TEST_F(RedisServerTest, AnswersWhatClientsAskWhenTheyConnect) {
  start();
  Client& client = connect();
  EXPECT_THAT(ask(client, "INFO\r\n"), HasSubstr("loading:0\r\n"));
  EXPECT_THAT(ask(client, "INFO replication\r\n"), HasSubstr("role:master\r\n"));
  EXPECT_EQ(ask(client, "CLIENT SETINFO LIB-NAME redis-py\r\n"), "+OK\r\n");
  EXPECT_EQ(ask(client, "CONFIG GET save\r\n"), "*2\r\n$4\r\nsave\r\n$0\r\n\r\n");
  EXPECT_EQ(ask(client, "CONFIG GET append*\r\n"),
            "*4\r\n$11\r\nappendfsync\r\n$6\r\nalways\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n");
  EXPECT_THAT(ask(client, "COMMAND INFO nosuch\r\n"), "*1\r\n$-1\r\n");
  EXPECT_THAT(ask(client, "COMMAND DOCS get\r\n"), HasSubstr("summary"));
  EXPECT_EQ(ask(client, "ROLE\r\n"), "*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n");
  EXPECT_EQ(ask(client, "SELECT 0\r\n"), "+OK\r\n");
  replica->now.role = Role::follower;
  replica->now.leader = Server{.id = {"n2"}};
  replica->now.leader_client_address = "10.0.0.2:7400";
  EXPECT_EQ(ask(client, "ROLE\r\n"),
            "*5\r\n$5\r\nslave\r\n$8\r\n10.0.0.2\r\n:7400\r\n$9\r\nconnected\r\n:0\r\n");
}

TEST_F(RedisServerTest, ARefusedHelloChangesNothing) {
  start({.access = Access::with_password("secret")});
  Client& client = connect();
  for (const char* const hello :
       {"HELLO 3 SETNAME me\r\n", "HELLO 3 SETNAME me AUTH default wrong\r\n",
        "HELLO 3 AUTH default secret SETNAME \"a b\"\r\n",
        "HELLO 3 AUTH default secret more\r\n"}) {
    EXPECT_THAT(ask(client, hello), StartsWith("-"));
    EXPECT_THAT(ask(client, "PING\r\n"), StartsWith("-NOAUTH"));
  }
  EXPECT_EQ(ask(client, "AUTH secret\r\nCLIENT GETNAME\r\n"), "+OK\r\n$-1\r\n");
}

}  // namespace
}  // namespace proa::server
