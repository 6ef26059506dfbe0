#include "server/redis/redis_fixture_test.hpp"
#include "server/redis/reply_parser.hpp"
#include "server/redis/server_command.hpp"

// Commands about the server. The expected replies are those of Redis 8.8.

namespace proa::server {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;
using ::testing::StartsWith;

struct ServerCommands : WholePipelineTest {};

TEST_F(ServerCommands, AMemoryLimitRefusesWhatNeedsMemory) {
  start({.memory_max = 10'000});
  Client& client = connect();
  EXPECT_EQ(ask(client, "SETRANGE k 9999 x\r\n"), ":10000\r\n");
  EXPECT_EQ(ask(client, "SET l 1\r\n"), kOutOfMemoryReply);
  EXPECT_EQ(ask(client, "INCR n\r\n"), kOutOfMemoryReply);
  EXPECT_EQ(ask(client, "STRLEN k\r\n"), ":10000\r\n");
  EXPECT_EQ(ask(client, "MULTI\r\nINCR n\r\nEXEC\r\n"),
            "+OK\r\n" + kOutOfMemoryReply +
                "-EXECABORT Transaction discarded because of previous errors.\r\n");
  EXPECT_EQ(ask(client, "MULTI\r\nDEL l\r\nEXEC\r\n"), "+OK\r\n+QUEUED\r\n*1\r\n:0\r\n");
  EXPECT_EQ(ask(client, "DEL k\r\n"), ":1\r\n");
  EXPECT_EQ(ask(client, "SET l 1\r\n"), "+OK\r\n");
}

TEST_F(ServerCommands, AnUploadCountsWhenItAnnouncesItsLength) {
  start({.memory_max = 150'000});
  Client& first = connect();
  Client& second = connect();
  const std::string head = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$100000\r\n";
  const std::string rest = std::string(100'000, 'v') + "\r\n";
  send(first, head);
  EXPECT_EQ(ask(second, head + rest + "PING\r\n"), kOutOfMemoryReply + "+PONG\r\n");
  EXPECT_EQ(ask(first, rest), "+OK\r\n");
  const std::string long_key = "$50000\r\n" + std::string(50'000, 'k') + "\r\n";
  EXPECT_EQ(ask(second, "*4\r\n$3\r\nDEL\r\n" + long_key + long_key + "$1\r\nk\r\n"), ":1\r\n");
}

TEST_F(ServerCommands, ATransactionThatNeedsMemoryIsDiscardedAtTheLimit) {
  start({.memory_max = 10'000});
  Client& client = connect();
  Client& other = connect();
  Client& deleting = connect();
  ask(client, "MULTI\r\nGET l\r\nSET l 1\r\n");
  ask(deleting, "MULTI\r\nDEL k\r\n");
  ask(other, "SETRANGE k 9999 x\r\n");
  EXPECT_EQ(ask(client, "EXEC\r\n"),
            "-EXECABORT Transaction discarded because of: OOM command not "
            "allowed when used memory > 'maxmemory'.\r\n");
  EXPECT_EQ(ask(deleting, "EXEC\r\n"), "*1\r\n:1\r\n");
}

// As in Redis, whose limit counts the buffers of its clients.
TEST_F(ServerCommands, AMemoryLimitCountsCommandsUnderWay) {
  start({.memory_max = 10'000});
  Client& client = connect();
  Client& other = connect();
  const std::string value(6'000, 'x');
  send(client, "SET k " + value + "\r\n");
  EXPECT_THAT(ask(other, "INFO memory\r\n"),
              ::testing::ContainsRegex("mem_clients_normal:6[0-9]{3}\r"));
  EXPECT_EQ(take_received(client), "+OK\r\n");
  ask(client, "DEL k\r\n");

  send(client, "SET k " + value + "\r\n");
  send(other, "SET l " + value + "\r\n");
  EXPECT_EQ(take_received(other), kOutOfMemoryReply);
  client.stream.reset();
  settle();
  answer();
  replica->bytes = 0;
  EXPECT_THAT(ask(other, "INFO memory\r\n"), HasSubstr("used_memory:13\r\n"));
  EXPECT_EQ(ask(other, "SET l " + value + "\r\n"), "+OK\r\n");
}

TEST_F(ServerCommands, InfoTellsTheMemoryInUse) {
  start({.memory_max = 3 << 20});
  replica->bytes = (2 << 20) + (512 << 10);
  Client& client = connect();
  EXPECT_THAT(ask(client, "INFO memory\r\n"),
              HasSubstr("# Memory\r\nused_memory:2621453\r\nused_memory_human:2.50M\r\n"
                        "maxmemory:3145728\r\nmaxmemory_human:3.00M\r\n"
                        "maxmemory_policy:noeviction\r\nused_memory_dataset:2621440\r\n"
                        "mem_clients_normal:13\r\nmem_forwarded_writes:0\r\n"));
  EXPECT_EQ(ask(client, "CONFIG GET maxmemory\r\n"), "*2\r\n$9\r\nmaxmemory\r\n$7\r\n3145728\r\n");
  EXPECT_THAT(ask(client, "MEMORY DOCTOR\r\n"), HasSubstr("of 3145728."));
}

TEST_F(ServerCommands, InfoCountsKeysThatExpire) {
  start();
  replica->now.store.databases[5] = {.keys = 3, .expiring_keys = 2};
  replica->now.store.expired_keys = 7;
  Client& client = connect();
  EXPECT_THAT(ask(client, "INFO keyspace\r\n"), HasSubstr("db5:keys=3,expires=2,avg_ttl=0\r\n"));
  EXPECT_THAT(ask(client, "INFO stats\r\n"), HasSubstr("expired_keys:7\r\n"));
}

TEST_F(ServerCommands, SaveStoresASnapshotAfterEarlierWrites) {
  start();
  Client& client = connect();
  const std::string before = ask(client, "LASTSAVE\r\n");
  send(client, "SET k v\r\nSAVE\r\nPING\r\n");
  EXPECT_EQ(replica->snapshots.size(), 0U);
  answer();
  ASSERT_EQ(replica->snapshots.size(), 1U);
  EXPECT_EQ(take_received(client), "+OK\r\n");
  std::exchange(replica->snapshots, {}).front()({});
  settle();
  EXPECT_EQ(take_received(client), "+OK\r\n+PONG\r\n");
  EXPECT_THAT(before, StartsWith(":"));
}

TEST_F(ServerCommands, BgsaveAnswersAtOnce) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "BGSAVE\r\n"), "+Background saving started\r\n");
  EXPECT_EQ(ask(client, "BGSAVE\r\n"), "-ERR Background save already in progress\r\n");
  EXPECT_THAT(ask(client, "INFO persistence\r\n"), HasSubstr("rdb_bgsave_in_progress:1\r\n"));
  std::exchange(replica->snapshots, {}).front()(refused(Errc::io_error, "the disk is full"));
  settle();
  EXPECT_THAT(logger->lines, ::testing::ElementsAre(HasSubstr("the disk is full")));
  EXPECT_EQ(ask(client, "BGSAVE SCHEDULE\r\n"), "+Background saving started\r\n");
  EXPECT_EQ(ask(client, "BGSAVE x\r\n"), "-ERR syntax error\r\n");
  std::exchange(replica->snapshots, {}).front()({});
  settle();
  EXPECT_THAT(ask(client, "INFO persistence\r\n"), HasSubstr("rdb_bgsave_in_progress:0\r\n"));
}

TEST_F(ServerCommands, WaitReturnsHowManyOthersSurelyHaveTheWrites) {
  start();
  Client& client = connect();
  replica->now.voters = 5;
  EXPECT_EQ(ask(client, "SET k v\r\nWAIT 1 0\r\n"), "+OK\r\n:2\r\n");
  EXPECT_EQ(ask(client, "WAIT x 0\r\n"), "-ERR value is not an integer or out of range\r\n");
  EXPECT_EQ(ask(client, "WAIT 1 x\r\n"), "-ERR timeout is not an integer or out of range\r\n");
  EXPECT_EQ(ask(client, "WAIT 1 -1\r\n"), "-ERR timeout is negative\r\n");
}

TEST_F(ServerCommands, TimeReturnsSecondsAndMicroseconds) {
  start();
  Client& client = connect();
  EXPECT_THAT(ask(client, "TIME\r\n"),
              MatchesRegex("\\*2\r\n\\$[0-9]+\r\n[0-9]+\r\n\\$[0-9]\r\n[0-9]+\r\n"));
}

TEST_F(ServerCommands, TheSlowLogBeginsEmptyAndEventsAreNotRecorded) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "SLOWLOG GET\r\nSLOWLOG LEN\r\nSLOWLOG RESET\r\n"), "*0\r\n:0\r\n+OK\r\n");
  EXPECT_EQ(ask(client, "SLOWLOG GET -2\r\n"),
            "-ERR count should be greater than or equal to -1\r\n");
  EXPECT_EQ(ask(client, "LATENCY LATEST\r\nLATENCY HISTORY x\r\nLATENCY RESET\r\n"),
            "*0\r\n*0\r\n:0\r\n");
}

TEST_F(ServerCommands, ConfigResetsTheCounters) {
  start();
  Client& client = connect();
  EXPECT_EQ(ask(client, "CONFIG GET nosuch\r\n"), "*0\r\n");
  replica->now.store.expired_keys = replica->now.forwarded_reads = replica->now.forwarded_writes =
      5;
  EXPECT_EQ(ask(client, "CONFIG RESETSTAT\r\n"), "+OK\r\n");
  replica->now.store.expired_keys = replica->now.forwarded_reads = replica->now.forwarded_writes =
      7;
  const std::string stats = ask(client, "INFO stats\r\n");
  for (const char* const line : {"total_commands_processed:1\r", "expired_keys:2\r",
                                 "forwarded_reads:2\r", "forwarded_writes:2\r"}) {
    EXPECT_THAT(stats, HasSubstr(line));
  }
  Client& later = connect();
  EXPECT_EQ(ask(later, "CLIENT ID\r\n"), ":2\r\n");
}

TEST_F(ServerCommands, ConfigGetLimitsTheWorkOfItsPatterns) {
  start();
  Client& client = connect();
  const auto get = [&](const std::string& pattern) {
    std::string request = "*2004\r\n$6\r\nCONFIG\r\n$3\r\nGET\r\n$4\r\nSAVE\r\n$4\r\ndat*\r\n";
    for (int i = 0; i < 2000; ++i)
      request += "$" + std::to_string(pattern.size()) + "\r\n" + pattern + "\r\n";
    return ask(client, request);
  };
  EXPECT_EQ(get("*save*"), "*4\r\n$9\r\ndatabases\r\n$2\r\n16\r\n$4\r\nsave\r\n$0\r\n\r\n");
  EXPECT_EQ(
      get("*[" + std::string(60, '0') + "]"),
      "-ERR CONFIG GET takes too long with these patterns; send fewer, or use CONFIG GET *\r\n");
}

TEST_F(ServerCommands, CommandLimitsWhatItDescribes) {
  start();
  Client& client = connect();
  std::string names;
  for (int i = 0; i < 1025; ++i)
    names += " get";
  const std::string refusal = "-ERR too many commands in one request; at most 1024\r\n";
  EXPECT_EQ(ask(client, "COMMAND INFO" + names + "\r\n"), refusal);
  EXPECT_EQ(ask(client, "COMMAND DOCS" + names + "\r\n"), refusal);
  const std::string stars(64, '*');
  EXPECT_EQ(ask(client, "COMMAND LIST FILTERBY PATTERN get" + stars + "\r\n"), "*0\r\n");
}

TEST_F(ServerCommands, CommandTellsWhatRedisTells) {
  start();
  Client& client = connect();
  EXPECT_EQ(
      ask(client, "COMMAND INFO get\r\n"),
      "*1\r\n*10\r\n$3\r\nget\r\n:2\r\n*2\r\n+readonly\r\n+fast\r\n:1\r\n:1\r\n:1\r\n*3\r\n"
      "+@read\r\n+@string\r\n+@fast\r\n*0\r\n*1\r\n*6\r\n$5\r\nflags\r\n*2\r\n+RO\r\n+access\r\n"
      "$12\r\nbegin_search\r\n*4\r\n$4\r\ntype\r\n$5\r\nindex\r\n$4\r\nspec\r\n*2\r\n"
      "$5\r\nindex\r\n:1\r\n$9\r\nfind_keys\r\n*4\r\n$4\r\ntype\r\n$5\r\nrange\r\n$4\r\nspec\r\n"
      "*6\r\n$7\r\nlastkey\r\n:0\r\n$7\r\nkeystep\r\n:1\r\n$5\r\nlimit\r\n:0\r\n*0\r\n");
  EXPECT_THAT(ask(client, "COMMAND INFO config|get nosuch\r\n"),
              AllOf(HasSubstr("$10\r\nconfig|get\r\n:-3\r\n"), HasSubstr("*0\r\n$-1\r\n")));
  EXPECT_EQ(ask(client, "COMMAND GETKEYS MSET a 1 b 2\r\n"), "*2\r\n$1\r\na\r\n$1\r\nb\r\n");
  EXPECT_EQ(ask(client, "COMMAND GETKEYSANDFLAGS GET a\r\n"),
            "*1\r\n*2\r\n$1\r\na\r\n*2\r\n+RO\r\n+access\r\n");
  EXPECT_EQ(
      ask(client, "COMMAND GETKEYSANDFLAGS COPY a b\r\n"),
      "*2\r\n*2\r\n$1\r\na\r\n*2\r\n+RO\r\n+access\r\n*2\r\n$1\r\nb\r\n*2\r\n+OW\r\n+update\r\n");
  EXPECT_EQ(ask(client, "COMMAND GETKEYS PING a\r\n"), "-ERR The command has no key arguments\r\n");
  EXPECT_EQ(ask(client, "COMMAND GETKEYS NOSUCH a\r\n"), "-ERR Invalid command specified\r\n");
  EXPECT_EQ(ask(client, "COMMAND LIST FILTERBY PATTERN mse*\r\n").substr(4, 10), "$4\r\nmset\r\n");
  EXPECT_THAT(ask(client, "COMMAND LIST FILTERBY ACLCAT transaction\r\n"),
              AllOf(HasSubstr("watch"), Not(HasSubstr("get"))));
  EXPECT_THAT(ask(client, "COMMAND DOCS client\r\n"), HasSubstr("$9\r\nclient|id\r\n"));
  EXPECT_THAT(ask(client, "COMMAND DOCS ping\r\n"),
              HasSubstr("$9\r\narguments\r\n*1\r\n*8\r\n$4\r\nname\r\n$7\r\nmessage\r\n"
                        "$4\r\ntype\r\n$6\r\nstring\r\n$12\r\ndisplay_text\r\n$7\r\nmessage\r\n"
                        "$5\r\nflags\r\n*1\r\n+optional\r\n"));
}

TEST_F(ServerCommands, CommandFindsKeysThatACountOrAWordPlaces) {
  start();
  Client& client = connect();
  EXPECT_EQ(
      ask(client, "COMMAND GETKEYSANDFLAGS ZUNIONSTORE d 1 a\r\n"),
      "*2\r\n*2\r\n$1\r\nd\r\n*2\r\n+OW\r\n+update\r\n*2\r\n$1\r\na\r\n*2\r\n+RO\r\n+access\r\n");
  EXPECT_EQ(ask(client, "COMMAND GETKEYS XREAD STREAMS s 0\r\n"), "*1\r\n$1\r\ns\r\n");
  EXPECT_THAT(ask(client, "COMMAND INFO zunionstore\r\n"),
              AllOf(HasSubstr("+movablekeys"), HasSubstr("+@sortedset"), HasSubstr("keynumidx")));
  EXPECT_THAT(ask(client, "COMMAND INFO xreadgroup\r\n"),
              HasSubstr("$7\r\nSTREAMS\r\n$9\r\nstartfrom\r\n:4\r\n$9\r\nfind_keys\r\n"));
  EXPECT_THAT(ask(client, "COMMAND INFO wait\r\n"),
              AllOf(HasSubstr("+blocking"), HasSubstr("+@connection")));
}

TEST_F(ServerCommands, CommandDescribesAllRowsInOneReply) {
  start();
  Client& client = connect();
  for (const char* const request : {"COMMAND\r\n", "COMMAND DOCS\r\n"}) {
    send(client, request);
    for (int i = 0; i < 50; ++i)
      settle();
    const std::string reply = take_received(client);
    EXPECT_EQ(resp::parse_reply(reply).value().value().bytes, reply.size());
  }
}

TEST_F(ServerCommands, OneTableHasTheRowsOfServerAndStore) {
  start();
  Client& client = connect();
  EXPECT_THAT(ask(client, "CONFIG HELP\r\n"), AllOf(HasSubstr("+GET "), HasSubstr("+SET ")));
  EXPECT_EQ(ask(client, "MEMORY USAGE k\r\nMEMORY PURGE\r\n"), "$-1\r\n+OK\r\n");
  EXPECT_THAT(ask(client, "OBJECT NO\r\n"), StartsWith("-ERR unknown subcommand 'NO'. Try OBJECT"));
  EXPECT_THAT(ask(client, "config|get x\r\n"), StartsWith("-ERR unknown command"));
  for (const kv::Command* const row : kv::store_commands().rows())
    EXPECT_EQ(all_commands().find(row->name) == nullptr, row->has(kv::kInternal)) << row->name;
}

}  // namespace
}  // namespace proa::server
