// Goal: a client that repeats a pipeline after its first reply asks for that executes no write
// twice.

#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {
namespace {

using ::testing::StartsWith;

constexpr const char* kDown = "-CLUSTERDOWN not executed: no leader\r\n";
constexpr const char* kBusy = "-TRYAGAIN not executed: full\r\n";
constexpr const char* kGoesOn =
    "-TIMEOUT outcome unknown: later writes of this pipeline may happen; this command was not "
    "executed: ";

Error no_leader() { return refusal(Errc::not_leader, "no leader"); }
Error busy() { return refusal(Errc::busy, "full"); }
Error lost() { return {.code = Errc::leadership_lost, .detail = "lost"}; }

struct FailedPipeline : WholePipelineTest {
  Client& begin(std::string_view pipeline, RedisServerOptions options = {}) {
    start(std::move(options));
    Client& client = connect();
    send(client, pipeline);
    return client;
  }
};

TEST_F(FailedPipeline, MayBeRepeatedIfAllItsWritesAreRefused) {
  Client& client = begin("INCR a\r\nGET a\r\nINCR b\r\n");
  fail_open(busy());
  EXPECT_EQ(take_received(client), repeated(kBusy, 3));
}

TEST_F(FailedPipeline, HasAnUnknownOutcomeIfTheEntryOfItsFirstReadHasOne) {
  Client& client = begin("SET config 1\r\n");
  answer();
  send(client, "GET config\r\nINCR k\r\n");
  fail_open(lost());
  EXPECT_THAT(take_received(client), StartsWith("+OK\r\n" + std::string{kGoesOn} + "lost\r\n"));
}

TEST_F(FailedPipeline, WaitsForALeaderOnlyOnce) {
  Client& client = begin("GET a\r\n");
  send(client, "GET b\r\nINCR a\r\n");
  ASSERT_EQ(replica->reads.size() + replica->writes.size(), 1U);
  fail_open(no_leader());
  EXPECT_EQ(take_received(client), repeated(kDown, 3));
  EXPECT_EQ(ask(client, "INCR a\r\n"), ":1\r\n");
}

TEST_F(FailedPipeline, MayBeRepeatedIfItOnlyReads) {
  Client& client = begin("GET a\r\nGET b\r\n");
  fail_open(lost());
  EXPECT_EQ(take_received(client), repeated("-TRYAGAIN not executed: lost\r\n", 2));
}

TEST_F(FailedPipeline, TellsThatItsWritesMayHaveHappenedAndItsReadsMayBeRepeated) {
  Client& client = begin("INCR n\r\nGET n\r\n");
  send(client, "INCR n\r\n");
  fail_open(lost());
  EXPECT_EQ(ask(client, ""),
            "-TIMEOUT outcome unknown: the write may or may not have happened: lost\r\n"
            "-TRYAGAIN not executed: lost\r\n:1\r\n");
}

TEST_F(FailedPipeline, IsRefusedAsAWholeAlsoInSeveralBatches) {
  Client& client = begin(repeated("INCR a\r\n", 5), {.commands_in_flight_max = 2});
  fail_open(busy());
  EXPECT_EQ(ask(client, "INCR a\r\n"), repeated(kBusy, 5) + ":1\r\n");
}

TEST_F(FailedPipeline, HasAnUnknownOutcomeIfItsLastRequestHasNotArrived) {
  Client& client = begin("INCR a\r\nINCR b\r\nINC");
  fail_open(busy());
  EXPECT_EQ(ask(client, "R c\r\n"), kGoesOn + std::string{"full\r\n"} + kBusy + ":1\r\n");
}

TEST_F(FailedPipeline, GoesOnAfterALaterBatchUnlessThereIsNoLeader) {
  Client& client = begin("", {.commands_in_flight_max = 1});
  for (const bool has_leader : {false, true}) {
    if (has_leader) replica->now.leader = Server{.id = {"n1"}};
    send(client, repeated("DEL a\r\n", 3));
    answer();
    fail_open(no_leader());
    EXPECT_EQ(ask(client, ""), ":0\r\n" + std::string{kDown} + (has_leader ? ":0\r\n" : kDown));
  }
}

}  // namespace
}  // namespace proa::server
