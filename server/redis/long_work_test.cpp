#include "server/redis/long_work.hpp"

#include <set>
#include <string>

#include "proa/transport/streams/hand_driven.hpp"
#include "server/redis/many_clients_test.hpp"
#include "server/redis/open_batches.hpp"

namespace proa::server {
namespace {

using namespace std::chrono_literals;

struct LongWorkTest : ::testing::Test {
  /// A connection with `steps` that each take half a turn.
  void work(char name, int steps) {
    for (; steps > 0 && all->may_begin(); --steps) {
      done += name;
      runtime->skip(1ms);
    }
    if (steps > 0) all->wait([this, name, steps] { work(name, steps); });
  }

  std::shared_ptr<hand::HandRuntime> runtime = std::make_shared<hand::HandRuntime>();
  std::shared_ptr<LongWork> all = std::make_shared<LongWork>(runtime, 2ms);
  std::string done;
};

TEST_F(LongWorkTest, GoesOnInLaterTurnsWithAShareForEachConnection) {
  work('a', 5);
  work('b', 3);
  work('c', 1);
  EXPECT_EQ(done, "aa");
  runtime->settle();
  EXPECT_EQ(done, "aaabcabab");
}

TEST_F(LongWorkTest, DoesNotCountTheTimeOfEarlierTurns) {
  work('a', 1);
  runtime->settle();
  runtime->skip(1s);
  work('b', 2);
  EXPECT_EQ(done, "abb");
}

std::string bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

/// The server has no time for long work. So it does one step in a turn, and two in the first.
struct ManyBusyClients : ManyClients {
  static constexpr std::size_t kClients = 20;

  void SetUp() override { start(kClients, {.long_work_max = {}}); }
};

TEST_F(ManyBusyClients, RunSlowCommandsInTurns) {
  all_send("INFO\r\n");
  EXPECT_LE(most_in_a_turn([&] { return writes(); }), 2U);
  EXPECT_EQ(writes(), kClients);
}

TEST_F(ManyBusyClients, SubmitLargeTransactionsInTurns) {
  for (const std::string& begin : {"MULTI\r\n" + repeated("INCR n\r\n", 200),
                                   "WATCH " + std::string(2000, 'k') + "\r\nMULTI\r\nINCR n\r\n"}) {
    all_send(begin);
    answer_all();
    all_send("EXEC\r\n");
    EXPECT_LE(most_in_a_turn([&] { return replica->writes.size(); }), 2U);
    EXPECT_EQ(replica->writes.size(), kClients);
    answer_all();
  }
}

TEST_F(ManyBusyClients, CompleteTheSlowTransactionsOfOneCommitInTurns) {
  std::size_t done = 0;
  replica->on_status = [&] { ++done; };
  for (const std::string local : {"INFO\r\n", "ROLE\r\nPING\r\nPING\r\n"}) {
    all_send("MULTI\r\nINCR n\r\n" + local + "EXEC\r\n");
    runtime.settle();
    replica->answer_all();
    EXPECT_LE(most_in_a_turn([&] { return done; }), 2U);
    EXPECT_EQ(std::exchange(done, 0), kClients);
  }
}

TEST_F(ManyBusyClients, MayHaveSeveralInterruptedTransactionsWithRefusedCommands) {
  send(0, repeated("MULTI\r\nSET k 1\r\nSET k 1 x\r\nSET k 1 x\r\nEXEC\r\nGET k\r\n", 3));
  answer_all();
  EXPECT_EQ(received(0), repeated("+OK\r\n" + repeated("+QUEUED\r\n", 3) + "*3\r\n+OK\r\n" +
                                      repeated("-ERR syntax error\r\n", 2) + bulk("1"),
                                  3));
}

TEST_F(ManyBusyClients, RunNoMoreOfATransactionOnceTheyAreClosed) {
  std::size_t done = 0;
  replica->on_status = [&] {
    ++done;
    runtime.skip(1s);
  };
  send(0, "MULTI\r\n" + repeated("ROLE\r\n", 50) + "EXEC\r\n");
  send(1, "CLIENT KILL ID 1\r\n");
  runtime.settle();
  EXPECT_TRUE(network.wires[0]->reply.closed);
  EXPECT_LT(done, 20U);
}

TEST_F(ManyBusyClients, GetTheRepliesOfAnInterruptedTransactionBeforeTheNextRequestRuns) {
  send(0,
       "MULTI\r\nECHO a\r\nINCR n\r\nINCRBY n x\r\nCLIENT SETNAME b\r\nINCR n\r\nEXEC\r\nCLIENT "
       "GETNAME\r\n");
  send(1, "MULTI\r\nECHO a\r\nCLIENT SETNAME b\r\nEXEC\r\nCLIENT GETNAME\r\n");
  network.wires[1]->request.closed = true;
  answer_all();
  EXPECT_THAT(
      received(0),
      ::testing::EndsWith("*5\r\n" + bulk("a") +
                          ":1\r\n-ERR value is not an integer or out of range\r\n+OK\r\n:2\r\n" +
                          bulk("b")));
  EXPECT_THAT(received(1), ::testing::EndsWith("*2\r\n" + bulk("a") + "+OK\r\n" + bulk("b")));
}

TEST_F(ManyBusyClients, CompleteAnInterruptedTransactionAtAStop) {
  send(0, "MULTI\r\n" + repeated("PING\r\n", 50) + "EXEC\r\n");
  bool stopped = false;
  in_turns(1, [&] { server->stop([&] { stopped = true; }); });
  runtime.advance(11s);  // the client does not read
  EXPECT_TRUE(stopped);
  EXPECT_THAT(received(0), ::testing::EndsWith("*50\r\n" + repeated("+PONG\r\n", 50)));
}

TEST_F(ManyClients, RunTheLocalCommandsOfATransactionFor20MsAndThenInTurns) {
  start(1);
  std::size_t done = 0;
  replica->on_status = [&] {
    ++done;
    runtime.skip(1ms);
  };
  send(0, "MULTI\r\n" + repeated("ROLE\r\n", 33) + "EXEC\r\n");
  std::set<std::size_t> done_after_turns;
  in_turns(10, [&] { done_after_turns.insert(done); });
  runtime.settle();
  EXPECT_THAT(done_after_turns, ::testing::ElementsAre(0, 20, 25, 30, 33));
}

TEST_F(ManyBusyClients, ReceiveLargeRequestsInTurns) {
  const std::string request = "*3\r\n" + bulk("SET") + bulk("k") + bulk(std::string(100'000, 'x'));
  all_send(request.substr(0, 20'000));
  runtime.settle();
  all_send(request.substr(20'000));
  const auto reads = [&] { return sum([](const hand::Wire& wire) { return wire.request.reads; }); };
  EXPECT_LE(most_in_a_turn(reads), 2U);
  EXPECT_EQ(replica->writes.size(), kClients);
}

TEST_F(ManyBusyClients, SendLargeRepliesInTurns) {
  const std::string value(100'000, 'x');
  kv::BatchWriter set;
  set.add({}, std::array<std::string_view, 3>{"SET", "k", value});
  ASSERT_TRUE(replica->apply(set.take()));
  all_send("GET k\r\n");
  runtime.settle();
  replica->answer_all();
  EXPECT_LE(most_in_a_turn([&] { return writes(); }), 2U);
  for (std::size_t client = 0; client < kClients; ++client)
    EXPECT_TRUE(received(client) == bulk(value)) << client;
}

TEST_F(ManyBusyClients, DoNotHoldUpSmallRequests) {
  constexpr std::size_t kLast = kClients - 1;
  for (std::size_t client = 0; client < kLast; ++client)
    send(client, repeated("INFO\r\n", 10));
  send(kLast, "PING\r\nSELECT 0\r\nSET k 1\r\nMULTI\r\nGET k\r\nEXEC\r\n");
  std::string soon;
  in_turns(5, [&] {
    replica->answer_all();
    soon = received(kLast);
  });
  runtime.settle();
  EXPECT_EQ(soon, "+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n$1\r\n1\r\n");
}

TEST_F(ManyBusyClients, DoNotHideATransactionFromAWatchThatFails) {
  send(0, "WATCH " + std::string(20'000, 'k') + "\r\n");
  runtime.settle();
  for (std::size_t client = 1; client < kClients; ++client)
    send(client, "INFO\r\n");
  send(0, "MULTI\r\nINCR n\r\nEXEC\r\n");
  in_turns(1, [&] { replica->fail_all(refusal(Errc::not_leader, "no leader")); });
  answer_all();
  EXPECT_EQ(received(0), "-CLUSTERDOWN not executed: no leader\r\n+OK\r\n+QUEUED\r\n*-1\r\n");
}

TEST_F(ManyBusyClients, GetAReplyForEachExecutedWriteAtAStop) {
  all_send(repeated("SET key 1\r\n", 500));
  bool stopped = false;
  in_turns(1, [&] { server->stop([&] { stopped = true; }); });
  answer_all();
  runtime.advance(11s);  // the clients do not read
  EXPECT_TRUE(stopped);
  EXPECT_GT(replica->executed(), 0U);
  EXPECT_EQ(sum([](const hand::Wire& wire) { return wire.reply.bytes.size(); }),
            replica->executed() * std::string_view{"+OK\r\n"}.size());
}

TEST_F(ManyBusyClients, GetAllRepliesInOrderAlsoAfterTheyHaveStoppedSending) {
  const std::string value(40'000, 'x');
  std::string replies;
  for (int count = 1; count <= 5; ++count) {
    replies += "+OK\r\n:" + std::to_string(count) + "\r\n" + bulk("e") + bulk(value) +
               repeated("$-1\r\n", 200);
  }
  for (std::size_t client = 0; client < kClients; ++client) {
    send(client, repeated("SET k " + value + "\r\nINCR n" + std::to_string(client) +
                              "\r\nECHO e\r\nGET k\r\n" + repeated("GET none\r\n", 200),
                          5));
    network.wires[client]->request.closed = true;
  }
  answer_all();
  for (std::size_t client = 0; client < kClients; ++client) {
    EXPECT_TRUE(received(client) == replies) << client;
    EXPECT_TRUE(network.wires[client]->reply.closed) << client;
  }
}

TEST_F(ManyBusyClients, RunALongPipelineInTurnsAndKeepAPauseThatBeginsMeanwhile) {
  send(0, repeated("INCR n\r\n", 1000));
  send(1, "CLIENT PAUSE 5000 WRITE\r\n");
  answer_all();
  EXPECT_GT(replica->executed(), 0U);
  EXPECT_LT(replica->executed(), 500U);
  runtime.advance(5s);
  answer_all();
  EXPECT_EQ(replica->executed(), 1000U);
}

TEST_F(ManyClients, TakeFewerRequestsTheMoreBatchesAreOpen) {
  start(100);
  all_send(repeated("DEL n\r\n", 1000));
  runtime.settle();
  EXPECT_EQ(replica->write_batches.front(), 1000U);
  EXPECT_EQ(replica->write_batches.back(), OpenBatches::kSharedRequests / 100);
  answer_all();
  EXPECT_EQ(replica->executed(), 100'000U);
}

TEST_F(ManyClients, SubmitLargeWritesInTurnAndSmallOnesAtOnce) {
  start(5);
  const std::string value(OpenBatches::kWrittenBytesMax / 2, 'x');
  for (std::size_t client = 0; client < 4; ++client) {
    send(client, "*2\r\n" + bulk("DEL") + bulk(client < 2 ? value : value.substr(0, 20'000)));
    runtime.settle();
  }
  send(4, "INCR n\r\n");
  runtime.settle();
  ASSERT_EQ(replica->writes.size(), 3U);
  replica->fail_all(refusal(Errc::busy, "full"));
  answer_all();
  EXPECT_EQ(received(2) + received(3), ":0\r\n:0\r\n");
}

}  // namespace
}  // namespace proa::server
