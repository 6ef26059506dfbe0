#include "server/redis/flush_queue.hpp"

#include "server/redis/many_clients_test.hpp"

namespace proa::server {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kPerTurnMax = FlushQueue::kPerTurnMax;
constexpr std::size_t kClients = 2 * kPerTurnMax + 10;

std::size_t is_closed(const hand::Wire& wire) { return wire.reply.closed ? 1 : 0; }

TEST_F(ManyClients, GetTheRepliesOfOneCommitInSeveralTurns) {
  start(kClients);
  all_send("INCR n\r\n");
  runtime.settle();
  replica->answer_all();
  EXPECT_EQ(most_in_a_turn([&] { return writes(); }), kPerTurnMax);
  for (std::size_t client = 0; client < kClients; ++client)
    ASSERT_EQ(received(client), ":" + std::to_string(client + 1) + "\r\n");
}

TEST_F(ManyClients, GoOnAfterAPauseInSeveralTurns) {
  start(kClients);
  send(0, "CLIENT PAUSE 5000 WRITE\r\n");
  for (std::size_t client = 1; client < kClients; ++client)
    send(client, "INCR n\r\n");
  runtime.settle();
  ASSERT_TRUE(replica->writes.empty());
  send(0, "CLIENT UNPAUSE\r\n");
  EXPECT_EQ(most_in_a_turn([&] { return replica->writes.size(); }), kPerTurnMax);
  EXPECT_EQ(replica->writes.size(), kClients - 1);
}

TEST_F(ManyClients, AreDisconnectedInSeveralTurns) {
  start(kClients);
  send(0, "CLIENT KILL TYPE normal\r\n");
  EXPECT_EQ(most_in_a_turn([&] { return sum(is_closed); }), kPerTurnMax);
  EXPECT_EQ(sum(is_closed), kClients - 1);
}

TEST_F(ManyClients, AreDisconnectedInSeveralTurnsIfTheyDoNotRead) {
  start(kClients);
  all_send("PING\r\n");
  runtime.settle();
  send(0, "CLIENT KILL TYPE normal\r\n");
  runtime.settle();
  ASSERT_EQ(sum(is_closed), 0U);
  runtime.skip(10s);
  EXPECT_EQ(most_in_a_turn([&] { return sum(is_closed); }), kPerTurnMax);
  EXPECT_EQ(sum(is_closed), kClients - 1);
}

TEST_F(ManyClients, DoNotKeepThePlaceOfOneThatHasDisconnected) {
  start(kClients, {.clients_max = kClients});
  for (std::size_t client = 1; client < kClients; ++client)
    send(client, "PING\r\n");
  network.wires[0]->request.closed = true;
  send(0, "");
  in_turns(1, [&] {
    streams.push_back(network.open({"server:7400"}));
    send(kClients, "PING\r\n");
  });
  runtime.settle();
  EXPECT_EQ(received(kClients), "+PONG\r\n");
}

TEST_F(ManyClients, GetTheirRepliesAtAStop) {
  start(kClients);
  all_send("SET k 1\r\n");
  runtime.settle();
  std::size_t replies_at_stop = 0;
  server->stop([&] { replies_at_stop = writes(); });
  replica->answer_all();
  runtime.advance(11s);  // the clients do not read
  EXPECT_EQ(replies_at_stop, kClients);
}

TEST_F(ManyClients, AreNotIdleWhileTheirRepliesWaitForATurn) {
  // It runs just before the server looks for idle clients.
  runtime.start_timer(runtime.now() + 10s + 8ms, [&] { replica->answer_all(); });
  start(kClients, {.idle_max = 10s});
  all_send("INCR n\r\n");
  runtime.advance(11s);
  all_send("INCR n\r\n");
  runtime.settle();
  EXPECT_EQ(replica->writes.size(), kClients);
}

TEST_F(ManyClients, AreNotIdleUntilAServerThatWasStoppedHasReadTheirRequests) {
  start(kClients, {.idle_max = 10s});
  runtime.skip(11s);
  runtime.advance(7ms);  // a real loop has read from all of them after so many timers
  send(0, "PING\r\n");
  runtime.advance(1s);
  EXPECT_EQ(received(0), "+PONG\r\n");
  EXPECT_TRUE(network.wires[1]->reply.closed);
}

}  // namespace
}  // namespace proa::server
