#include <gtest/gtest.h>

#include "proa/transport/net/net_fixture.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

struct NetPeers : hand::TwoServers {};

TEST_F(NetPeers, CarryRequestsAndReplies) {
  const Request asked{hand::append_of(3, 2)};
  Result<Reply> got = fail(Errc::busy, "");
  Respond done = [&](Result<Reply> reply) { got = std::move(reply); };
  ASSERT_TRUE(to_b->send(Channel::append, asked, done));
  settle();
  ASSERT_EQ(at_b.requests.size(), 1U);
  EXPECT_EQ(at_b.requests[0], asked);

  const Reply reply{AppendEntriesReply{.term = {4},
                                       .last_log = {300},
                                       .success = false,
                                       .no_retry_backoff = true,
                                       .header = {.server = {"b"}}}};
  at_b.responds[0](reply);
  settle();
  ASSERT_TRUE(got);
  EXPECT_EQ(*got, reply);
}

TEST_F(NetPeers, KeepAConnectionForEachChannel) {
  append(1);
  Respond done = note();
  to_b->send(Channel::control,
             Request{RequestVoteRequest{.term = {1}, .candidate = hand::leader()}}, done);
  append(2);
  settle();
  EXPECT_EQ(network.wires.size(), 2U);
  EXPECT_EQ(at_b.requests.size(), 3U);
}

TEST_F(NetPeers, SendNothingBeforeTheFlushAndThenEverythingInOneWrite) {
  append(1);
  settle();  // connects
  append(2);
  append(3, 100);
  append(4);
  runtime->settle();
  EXPECT_EQ(at_b.requests.size(), 1U);
  EXPECT_EQ(network.wires[0]->request.writes, 1U);
  settle();
  EXPECT_EQ(at_b.requests.size(), 4U);
  EXPECT_EQ(network.wires[0]->request.writes, 2U);
  EXPECT_EQ(network.wires[0]->request.reads, 2U);
}

TEST_F(NetPeers, GetRepliesInTheOrderOfTheRequests) {
  for (std::uint64_t term = 1; term <= 3; ++term)
    append(term);
  settle();
  answer(2, 13);
  answer(1, 12);
  settle();
  EXPECT_EQ(heard, "");
  EXPECT_EQ(network.wires[0]->reply.writes, 0U);
  answer(0, 11);
  settle();
  EXPECT_EQ(heard, "11 12 13 ");
  EXPECT_EQ(network.wires[0]->reply.writes, 1U);
}

TEST_F(NetPeers, GetTheTextOfAnError) {
  append(1);
  append(2);
  settle();
  at_b.responds[0](fail(Errc::io_error, "unexpected command"));
  at_b.responds[1](fail(Errc::unsupported_protocol, ""));
  settle();
  EXPECT_EQ(heard, "failed failed ");
  EXPECT_EQ(errors[0].code, Errc::protocol_error);
  EXPECT_EQ(errors[0].detail, "the append channel to b (b): the peer answered: unexpected command");
  EXPECT_EQ(errors[1].code, Errc::unsupported_protocol);
  append(3);  // on the same connection
  settle();
  EXPECT_EQ(network.wires.size(), 1U);
}

// Entries point into the received bytes, whose memory must not be used again.
TEST_F(NetPeers, LeaveEntriesIntactWhileMoreArrives) {
  for (std::uint64_t term = 1; term <= 2000; ++term) {
    append(term, term % 5, term % 97);
    settle();
    answer_all();
  }
  for (std::uint64_t term = 1; term <= 2000; ++term)
    ASSERT_EQ(at_b.requests[term - 1], Request{hand::append_of(term, term % 5, term % 97)});
}

TEST_F(NetPeers, RefuseRequestsBeyondTheWindowAndReportWhenThereIsRoom) {
  restart({.window_bytes = 2500});
  EXPECT_TRUE(append(1, 1, 5000));  // an empty window takes anything
  EXPECT_FALSE(append(2));
  bool writable = false;
  to_b->when_writable(Channel::append, [&] { writable = true; });
  settle();
  EXPECT_FALSE(writable);
  answer_all();
  EXPECT_TRUE(writable);
  EXPECT_TRUE(append(2, 1, 1000));
  EXPECT_TRUE(append(3, 1, 100));
  EXPECT_FALSE(append(4, 1, 1000));
  writable = false;
  to_b->when_writable(Channel::append, [&] { writable = true; });
  EXPECT_FALSE(writable);  // never inside the call
  settle();
  EXPECT_FALSE(writable) << "there is room, but not for the refused request";
  answer_all();
  EXPECT_TRUE(writable);
  EXPECT_EQ(heard, "1 2 3 ");
}

TEST_F(NetPeers, FailEverythingOpenInOrderWhenTheConnectionBreaks) {
  append(1);
  append(2);
  append(3);
  settle();
  answer(0, 1);
  settle();
  network.wires[0]->close(*runtime);
  append(4);
  settle();
  EXPECT_EQ(heard, "1 failed failed failed ");
  EXPECT_EQ(errors[0].code, Errc::peer_unreachable);
  EXPECT_NE(errors[0].detail.find("the append channel to b (b): "), std::string::npos);
}

// The driver flushes in the middle of its step.
TEST_F(NetPeers, RunNoCallbackInsideAFlushThatFindsTheConnectionBroken) {
  append(1);
  settle();
  network.wires[0]->request.closed = true;
  append(2);
  a->flush();
  EXPECT_EQ(heard, "");
  settle();
  EXPECT_EQ(heard, "failed failed ");
}

// A busy loop handles its sockets before the posted tasks.
TEST_F(NetPeers, ReportFailuresBeforeAReplyOnTheNextConnection) {
  append(1);
  settle();
  network.wires[0]->request.closed = true;
  append(2);
  a->flush();
  runtime->drop_posted();
  append(3);
  settle();
  answer(1, 3);
  settle();
  EXPECT_EQ(heard, "failed failed 3 ");
}

TEST_F(NetPeers, RedialAtOnceAfterOneFailureAndThenWithGrowingPauses) {
  append(1);
  settle();
  answer_all();
  b->stop();  // which closes the idle connection
  settle();
  EXPECT_EQ(network.dials, 1U);
  append(2);
  settle();
  EXPECT_EQ(network.dials, 2U);
  EXPECT_EQ(heard, "1 failed ");

  std::vector<std::size_t> dials;
  for (int i = 0; i < 4; ++i) {  // a request every millisecond, for one second
    const std::size_t before = network.dials;
    for (int ms = 0; ms < 1000; ++ms) {
      append(3);
      settle();
      runtime->advance(1ms);
    }
    dials.push_back(network.dials - before);
  }
  EXPECT_LE(dials[0], 12U);
  EXPECT_GE(dials[0], 5U);
  EXPECT_LE(dials[3], 4U);
  EXPECT_GE(dials[3], 2U);

  ASSERT_TRUE(b->start(at_b));
  heard.clear();
  append(9);
  settle();
  runtime->advance(500ms);
  answer_all();
  EXPECT_EQ(heard.substr(heard.size() - 2), "9 ");

  network.wires.back()->close(*runtime);  // the first failure after a success
  settle();
  append(10);
  settle();
  answer_all();
  EXPECT_EQ(heard.substr(heard.size() - 3), "10 ");
}

TEST_F(NetPeers, CloseAChannelWhoseOldestRequestTimedOut) {
  restart({.append_limit = 10s});
  append(1);
  settle();
  runtime->advance(6s);
  append(2);
  settle();
  answer(0, 1);
  settle();
  runtime->advance(6s);  // of the second request
  EXPECT_EQ(heard, "1 ");
  runtime->advance(5s);
  EXPECT_EQ(heard, "1 failed ");
  EXPECT_NE(errors[0].detail.find("no reply within 10s"), std::string::npos);
  EXPECT_EQ(runtime->timers(), 0U);
}

// A command of 30 MB takes 15 s over a line of 16 Mbit/s.
TEST_F(NetPeers, KeepASlowConnectionWhileTheRequestArrives) {
  restart({.append_limit = 10s});
  network.on_open = [](hand::Wire& wire) { wire.request.quota = 0; };
  append(1, 1, 3'000'000);
  settle();
  for (int second = 0; at_b.requests.empty(); ++second) {
    ASSERT_LT(second, 40);
    network.wires[0]->request.quota = 100'000;
    network.wires[0]->wake(*runtime);
    runtime->advance(1s);
  }
  EXPECT_EQ(heard, "");
  runtime->advance(6s);  // the peer writes it to its disk
  answer_all();
  EXPECT_EQ(heard, "1 ");
}

TEST_F(NetPeers, CloseASlowConnectionOnceNothingArrives) {
  restart({.append_limit = 10s});
  network.on_open = [](hand::Wire& wire) { wire.request.quota = 100'000; };
  append(1, 1, 3'000'000);
  settle();
  runtime->advance(13s);
  EXPECT_EQ(heard, "failed ");
}

TEST_F(NetPeers, CloseAConnectionThatIsHalfOpen) {
  append(1);
  settle();
  answer_all();
  network.wires[0]->stalled = true;
  append(2);
  settle();
  runtime->advance(10s);
  EXPECT_EQ(heard, "1 failed ");
  append(3);
  settle();
  answer_all();
  EXPECT_EQ(heard, "1 failed 3 ");
}

TEST_F(NetPeers, CloseASilentAppendChannelWhenTheControlChannelFails) {
  append(1);
  send_heartbeat();
  runtime->advance(2s);
  EXPECT_EQ(heard, "");
  runtime->advance(1s);
  EXPECT_EQ(heard, "failed ");
  append(1);
  send_heartbeat();
  runtime->advance(9s);
  EXPECT_EQ(heard, "failed ") << "both may only wait in a slow tunnel";
}

TEST_F(NetPeers, KeepAnAppendChannelThatMakesProgressWhenTheControlChannelFails) {
  append(1);
  append(2);
  send_heartbeat();
  runtime->advance(2s);
  answer(std::get<AppendEntriesRequest>(at_b.requests[0]).entries.empty() ? 1 : 0, 1);
  settle();
  runtime->advance(1s);
  EXPECT_EQ(heard, "1 ");
}

TEST_F(NetPeers, CancelADialThatHangs) {
  network.dials_hang = true;
  append(1);
  settle();
  EXPECT_EQ(heard, "");
  runtime->advance(3s);
  EXPECT_EQ(heard, "failed ");
}

TEST_F(NetPeers, RunEveryOpenCallbackOnceWhenDestroyed) {
  append(1);
  append(2);
  settle();
  answer(0, 1);
  settle();
  append(3);
  to_b.reset();
  EXPECT_EQ(heard, "1 failed failed ");
  settle();
  EXPECT_EQ(heard, "1 failed failed ");
}

TEST_F(NetPeers, MayBeDestroyedInsideACallback) {
  Respond done = [this](Result<Reply>) {
    heard += "first ";
    to_b.reset();
  };
  to_b->send(Channel::append, Request{hand::append_of(1, 1)}, done);
  append(2);
  append(3);
  settle();
  answer(0, 1);
  answer(1, 2);
  settle();
  EXPECT_EQ(heard, "first failed failed ");
}

TEST_F(NetPeers, MaySendInsideACallback) {
  Respond done = [this](Result<Reply> reply) {
    EXPECT_FALSE(reply);
    append(5);
  };
  to_b->send(Channel::append, Request{hand::append_of(1, 1)}, done);
  settle();
  network.wires[0]->close(*runtime);
  settle();
  answer_all();
  EXPECT_EQ(heard, "5 ");
}

// After any byte at which a connection breaks, every callback runs once, in order, and the next
// connection works.
TEST_F(NetPeers, SurviveACutAtEveryByte) {
  for (const bool of_replies : {false, true}) {
    for (std::size_t cut = 0; cut < 700; ++cut) {
      restart({});
      at_b = {};
      answered = 0;
      heard.clear();
      network.wires.clear();
      network.on_open = [&](hand::Wire& wire) {
        (of_replies ? wire.reply : wire.request).cut_after = cut;
      };
      append(1, 2);
      append(2, 0);
      settle();
      answer_all();
      network.on_open = {};
      append(3);
      settle();
      answer_all();
      const bool allowed = heard == "failed failed 3 " || heard == "1 failed 3 " ||
                           heard == "1 2 failed " || heard == "1 2 3 ";
      ASSERT_TRUE(allowed) << "cut after " << cut << ": " << heard;
    }
  }
}

TEST_F(NetPeers, ReachAReaderThatTakesAFewBytesAtATime) {
  network.on_open = [](hand::Wire& wire) { wire.request.capacity = wire.reply.capacity = 7; };
  append(1, 3, 3000);
  append(2, 50);
  append(3, 0);
  settle();
  ASSERT_EQ(at_b.requests.size(), 3U);
  EXPECT_EQ(at_b.requests[0], Request{hand::append_of(1, 3, 3000)});
  EXPECT_EQ(at_b.requests[1], Request{hand::append_of(2, 50)});
  EXPECT_EQ(at_b.requests[2], Request{hand::append_of(3, 0)});
  answer_all();
  EXPECT_EQ(heard, "1 2 3 ");
}

TEST_F(NetPeers, ConnectAgainAfterAllConnectionsWereDropped) {
  append(1);
  settle();
  answer(0, 1);
  append(2);
  settle();
  EXPECT_EQ(heard, "1 ");
  a->drop_connections();
  settle();
  EXPECT_EQ(heard, "1 failed ");
  EXPECT_EQ(errors.at(0).code, Errc::peer_unreachable);

  append(3);
  settle();
  EXPECT_EQ(network.wires.size(), 2U);
  answer(2, 3);
  settle();
  EXPECT_EQ(heard, "1 failed 3 ");

  b->drop_connections();  // those that others have opened
  settle();
  append(4);
  settle();
  append(5);
  settle();
  EXPECT_EQ(std::get<AppendEntriesRequest>(at_b.requests.back()).term, Term{5});
}

TEST_F(NetPeers, ConnectAgainWithGrowingPausesWhileTheServerRefusesRequests) {
  bool refuses = true;
  // A request every millisecond, for one second. Returns the number of new connections.
  const auto connections_in_a_second = [&] {
    const std::size_t before = network.dials;
    for (int ms = 0; ms < 1000; ++ms) {
      Respond done = [this](const Result<Reply>& reply) {
        const bool is_refused = !reply && reply.error().code == Errc::protocol_error;
        if (is_refused) to_b->drop_connection(Channel::append);
      };
      to_b->send(Channel::append, Request{hand::append_of(1, 0)}, done);
      settle();
      for (; answered < at_b.responds.size(); ++answered) {
        if (!refuses) answer(answered, 1);
        if (refuses) at_b.responds[answered](fail(Errc::protocol_error, "this is c"));
      }
      settle();
      runtime->advance(1ms);
    }
    return network.dials - before;
  };
  const std::size_t first = connections_in_a_second();
  EXPECT_GE(first, 4U);
  EXPECT_LE(first, 12U);
  connections_in_a_second();
  EXPECT_LE(connections_in_a_second(), 4U);

  refuses = false;  // the address leads to b again
  EXPECT_LE(connections_in_a_second(), 1U);
  EXPECT_EQ(connections_in_a_second(), 0U) << "a healthy connection stays";
}

/// Knows that the server `b` has moved.
struct KnowsB final : ServerAddressProvider {
  Result<ServerAddress> address_of(const ServerId& server) override {
    if (server.value == "b") return ServerAddress{"b"};
    return fail(Errc::io_error, "the catalogue is down");
  }
};

// hashicorp/raft's TestNetworkTransport_EncodeDecode_AddressProvider and its like.
TEST_F(NetPeers, AskTheAddressProviderWhereAServerIs) {
  restart({.addresses = std::make_shared<KnowsB>()});
  to_b = a->connect({.id = {"b"}, .address = {"old"}});
  append(1);
  settle();
  ASSERT_EQ(at_b.requests.size(), 1U);

  to_b = a->connect({.id = {"unknown"}, .address = {"b"}});
  append(2);
  settle();
  EXPECT_EQ(at_b.requests.size(), 2U) << "the address in the configuration is used";
  EXPECT_TRUE(lines->contain("the catalogue is down"));
}

TEST_F(NetPeers, AskTheAddressProviderForVotesAndSnapshotsToo) {
  restart({.addresses = std::make_shared<KnowsB>()});
  to_b = a->connect({.id = {"b"}, .address = {"old"}});
  Respond done = note();
  to_b->send(Channel::control,
             Request{RequestVoteRequest{.term = {1}, .candidate = hand::leader()}}, done);
  to_b->send_snapshot({.term = {1}, .leader = hand::leader(), .snapshot = {.size = 1}},
                      std::make_shared<BytePipe>(), note());
  settle();
  EXPECT_EQ(at_b.requests.size(), 1U);
  EXPECT_EQ(at_b.installs.size(), 1U);
}

}  // namespace
}  // namespace proa
