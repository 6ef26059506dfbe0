#include <chrono>
#include <string>

#include "server/redis/pushes.hpp"
#include "server/redis/redis_fixture_test.hpp"

// INFO, SLOWLOG, MONITOR and CONFIG.

namespace proa::server {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;
using ::testing::StartsWith;

using OperatorCommands = WholePipelineTest;

TEST_F(OperatorCommands, InfoCountsCommandsErrorsBytesAndConnections) {
  start({.clients_max = 1});
  Client& client = connect();
  const std::string requests = "SET k v\r\nGET k\r\nGET\r\nLPOP k\r\nNOSUCH\r\nCLIENT ID\r\n";
  const std::size_t output_bytes = ask(client, requests).size() + connect().received.size();
  replica->now.store = replica->store.figures();
  const std::string info = ask(client, "INFO all\r\n");
  for (const std::string& line : std::vector<std::string>{
           "cmdstat_get:calls=1,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0",
           "cmdstat_lpop:calls=1,usec=0,usec_per_call=0.00,rejected_calls=0,failed_calls=1",
           "cmdstat_client|id:calls=1,usec=0,usec_per_call=0.00,rejected_calls=0,failed_calls=0",
           "errorstat_ERR:count=3", "errorstat_WRONGTYPE:count=1", "keyspace_hits:1",
           "keyspace_misses:0", "rejected_connections:1", "total_connections_received:1",
           "pubsub_channels:0", "tracking_clients:0",
           "total_net_input_bytes:" + std::to_string(requests.size() + 10),
           "total_net_output_bytes:" + std::to_string(output_bytes)}) {
    EXPECT_THAT(info, HasSubstr("\n" + line + "\r\n"));
  }
  EXPECT_THAT(ask(client, "INFO\r\n"), AllOf(HasSubstr("errorstat_"), Not(HasSubstr("cmdstat_"))));
  EXPECT_THAT(ask(client, "CONFIG RESETSTAT\r\nINFO all\r\n"),
              AllOf(HasSubstr("keyspace_hits:0\r"), Not(HasSubstr("errorstat_")),
                    Not(HasSubstr("cmdstat_get"))));
}

TEST_F(OperatorCommands, TheSlowLogShortensCommandsAndHidesPasswords) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "SET k v\r\nSLOWLOG LEN\r\n"), "+OK\r\n:0\r\n");
  ask(client, "CLIENT SETNAME me\r\nCONFIG SET slowlog-log-slower-than 0 slowlog-max-len 4\r\n");
  ask(client, "SADD s " + std::string(129, 'x') + repeated(" y", 31) + "\r\n");
  EXPECT_THAT(ask(client, "SLOWLOG GET 1\r\n"),
              AllOf(StartsWith("*1\r\n*6\r\n:1\r\n"), HasSubstr("*32\r\n$4\r\nSADD\r\n"),
                    HasSubstr("\n" + std::string(128, 'x') + "... (1 more bytes)\r\n"),
                    HasSubstr("\n... (3 more arguments)\r\n"), HasSubstr("\nme\r\n")));
  ask(client,
      "AUTH secret\r\nHELLO 2 SETNAME auth AUTH u secret\r\nCONFIG SET masterauth secret\r\n");
  EXPECT_THAT(ask(client, "SLOWLOG GET -1\r\n"),
              AllOf(StartsWith("*4\r\n"), HasSubstr("(redacted)"), Not(HasSubstr("secret"))));
  ask(client, "CONFIG SET slowlog-log-slower-than -1\r\n");
  EXPECT_EQ(ask(client, "SLOWLOG RESET\r\nGET k\r\nSLOWLOG LEN\r\n"), "+OK\r\n$1\r\nv\r\n:0\r\n");
}

TEST_F(OperatorCommands, AMonitorSeesCommandsInTheOrderOfTheirRequests) {
  start({.idle_max = std::chrono::milliseconds{200}});
  Client& monitor = connect();
  EXPECT_EQ(ask(monitor, "MONITOR\r\n"), "+OK\r\n");
  for (int i = 0; i < 10; ++i)
    settle();
  ask(connect(),
      "GET \"a\\r\\n\\x00\\xff\\\"\"\r\nAUTH secret\r\nMULTI\r\nSELECT 2\r\nDEL k\r\n"
      "EXEC\r\nCONFIG GET port\r\nNOSUCH\r\n");
  const auto line = [](const std::string& database, const std::string& words) {
    return R"(\+[0-9]+\.[0-9]{6} \[)" + database + " [^ ]+\\] " + words + "\r\n";
  };
  EXPECT_THAT(take_received(monitor),
              MatchesRegex(line("0", R"("GET" "a\\r\\n\\x00\\xff\\"")") +
                           line("0", R"-("AUTH" "\(redacted\)")-") + line("0", "\"MULTI\"") +
                           line("0", R"("SELECT" "2")") + line("2", R"("DEL" "k")") +
                           line("0", "\"EXEC\"")));
  EXPECT_THAT(ask(monitor, "CLIENT INFO\r\n"), HasSubstr(" flags=O "));
  EXPECT_EQ(ask(monitor, "RESET\r\nPING\r\n"), "+RESET\r\n+PONG\r\n");
}

TEST_F(OperatorCommands, AMonitorThatDoesNotReadIsDisconnected) {
  start();
  Client& monitor = connect();
  Client& client = connect();
  ask(monitor, "MONITOR\r\n");
  monitor.reads = false;
  ask(client, "SETRANGE k " + std::to_string(kUnsentPushBytesMax + (4U << 20)) + " x\r\n");
  ask(monitor, "GET k\r\n");
  ask(client, "PING\r\n");
  EXPECT_THAT(ask(client, "INFO clients\r\n"), HasSubstr("connected_clients:1\r"));
}

TEST_F(OperatorCommands, ConfigGetCatchesUpIfItCan) {
  start();
  Client& client = connect();
  const std::string reply = "*2\r\n$15\r\nslowlog-max-len\r\n$1\r\n7\r\n";
  send(client, "CONFIG GET slowlog-max-len\r\n");
  kv::BatchWriter writer;
  writer.add({}, std::vector<std::string_view>{"config", "set", "slowlog-max-len", "7"});
  ASSERT_TRUE(replica->apply(writer.take()));
  EXPECT_EQ(ask(client, ""), reply);

  send(client, "CONFIG GET slowlog-max-len\r\n");
  for (int i = 0; i < 20; ++i)
    settle();
  EXPECT_EQ(take_received(client), reply);
  EXPECT_EQ(ask(client, ""), "");

  replica->now.role = Role::candidate;
  send(client, "CONFIG GET slowlog-max-len\r\n");
  EXPECT_EQ(take_received(client), reply);
}

TEST_F(OperatorCommands, AFixedSettingIsRefusedBeforeTheLog) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "CONFIG SET maxmemory 1 RequirePass secret\r\n"),
            "-ERR CONFIG SET failed (possibly related to argument 'RequirePass') - can't set "
            "immutable config; start each server with --password-file\r\n");
  EXPECT_EQ(replica->index, 0U);
  EXPECT_THAT(ask(client, "CONFIG GET hash-max-listpack-entries\r\n"), HasSubstr("\n512\r\n"));
}

TEST_F(OperatorCommands, WaitaofAndMemoryStatsAnswerAtOnce) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "WAITAOF 1 1 0\r\nWAITAOF 2 0 0\r\nWAITAOF 0 -1 0\r\nWAITAOF 0 0 -1\r\n"),
            "*2\r\n:1\r\n:1\r\n-ERR value is out of range, value must between 0 and 1\r\n"
            "-ERR value is out of range, must be positive\r\n-ERR timeout is negative\r\n");
  EXPECT_THAT(ask(client, "MEMORY STATS\r\n"), ContainsRegex("keys.count\r\n:0\r\n"));
}

}  // namespace
}  // namespace proa::server
