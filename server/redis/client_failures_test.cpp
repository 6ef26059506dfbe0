// Goal: a client that repeats a pipeline after its first reply asks for that executes no write
// twice.

#include "server/redis/redis_fixture_test.hpp"
#include "server/replica/fail_all.hpp"

namespace proa::server {
namespace {

using ::testing::EndsWith;
using ::testing::StartsWith;

constexpr const char* kDown = "-CLUSTERDOWN not executed: no leader\r\n";
constexpr const char* kBusy = "-TRYAGAIN not executed: full\r\n";
constexpr const char* kGoesOn =
    "-TIMEOUT outcome unknown: later writes of this pipeline may happen; this command was not "
    "executed: ";

Error no_leader() { return refusal(Errc::not_leader, "no leader"); }
Error busy() { return refusal(Errc::busy, "full"); }

struct FailedPipeline : RedisServerTest {
  Client& begin(std::string_view pipeline, RedisServerOptions options = {}) {
    start(std::move(options));
    Client& client = connect();
    send(client, pipeline);
    return client;
  }
  void fail_open(const Error& error) {
    auto writes = std::exchange(replica->writes, {});
    auto reads = std::exchange(replica->reads, {});
    fail_all(writes, error);
    fail_all(reads, error);
    settle();
  }
};

TEST_F(FailedPipeline, MayBeRepeatedIfAllItsWritesAreRefused) {
  Client& client = begin("INCR a\r\nGET a\r\nINCR b\r\n");
  fail_open(busy());
  EXPECT_EQ(take_received(client), repeated(kBusy, 3));
}

TEST_F(FailedPipeline, MayBeRepeatedIfItOnlyReads) {
  Client& client = begin("GET a\r\nGET b\r\n");
  replica->reads.front().done(fail(busy()));
  settle();
  EXPECT_EQ(take_received(client), kBusy);
}

TEST_F(FailedPipeline, HasAnUnknownOutcomeIfTheEntryOfItsFirstReadHasOne) {
  Client& client = begin("SET config 1\r\n");
  answer();
  send(client, "GET config\r\nINCR k\r\n");
  fail_open({.code = Errc::leadership_lost, .outcome = Outcome::unknown, .detail = "lost"});
  EXPECT_THAT(take_received(client), StartsWith("+OK\r\n" + std::string{kGoesOn} + "lost\r\n"));
}

TEST_F(FailedPipeline, HasAnUnknownOutcomeWhileALaterWriteIsOpenOrExecuted) {
  start();
  Client& client = connect();
  for (const bool is_open : {true, false}) {
    send(client, "INCR a\r\nINCR b\r\n");
    replica->writes.front().done(fail(busy()));
    replica->writes.erase(replica->writes.begin());
    if (is_open) settle();
    answer();
    EXPECT_EQ(take_received(client),
              kGoesOn + std::string{"full\r\n:"} + (is_open ? "1" : "2") + "\r\n");
  }
}

TEST_F(FailedPipeline, KeepsTheErrorsOfLaterCommands) {
  Client& client = begin("INCR a\r\nINCR b\r\nINCR c\r\n");
  replica->writes[1].done(fail(busy()));
  replica->writes.erase(replica->writes.begin() + 1);
  answer();
  EXPECT_EQ(take_received(client), ":1\r\n" + std::string{kBusy} + ":1\r\n");
}

TEST_F(FailedPipeline, WaitsForALeaderOnlyOnce) {
  Client& client = begin("GET a\r\n");
  send(client, "GET b\r\nINCR a\r\n");
  ASSERT_EQ(replica->reads.size() + replica->writes.size(), 1U);
  fail_open(no_leader());
  EXPECT_EQ(take_received(client), repeated(kDown, 3));
  EXPECT_EQ(ask(client, "INCR a\r\n"), ":1\r\n");
}

TEST_F(FailedPipeline, LetsWhatWasSentLaterWaitForALeader) {
  Client& client = begin("GET a\r\n");
  send(client, "INCR a\r\n");
  send(client, "INCR b\r\n");
  fail_open(no_leader());
  answer();
  EXPECT_EQ(take_received(client), kGoesOn + std::string{"no leader\r\n"} + kDown + ":1\r\n");
}

TEST_F(FailedPipeline, LetsLaterReadsWaitForALeaderIfNoWriteFollows) {
  Client& client = begin("GET a\r\n");
  send(client, "GET b\r\n");
  fail_open(no_leader());
  answer();
  EXPECT_EQ(take_received(client), std::string{kDown} + "$-1\r\n");
}

TEST_F(FailedPipeline, HasAnUnknownOutcomeIfAWriteFollowsAFailedWatch) {
  Client& client = begin("WATCH w\r\nINCR a\r\n");
  fail_open(busy());
  answer();
  EXPECT_EQ(take_received(client), kGoesOn + std::string{"full\r\n:1\r\n"});
}

TEST_F(FailedPipeline, GoesOnIfThereIsALeaderAgain) {
  Client& client = begin(repeated("GET a\r\n", 9) + "INCR a\r\n");
  replica->now.leader = Server{.id = {"n1"}};
  fail_open(no_leader());
  answer();
  EXPECT_THAT(client.received, StartsWith(kGoesOn));
  EXPECT_THAT(client.received, EndsWith(repeated(kDown, 8) + ":1\r\n"));
}

}  // namespace
}  // namespace proa::server
