#include "proa/transport/leader_peer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/testing/sim/sim_streams.hpp"
#include "proa/transport/call_server.hpp"

// A follower, against a leader that the test implements.

namespace proa {
namespace {

using namespace std::chrono_literals;
using ::proa::testing::Scheduler;
using ::proa::testing::SimRuntime;
using ::proa::testing::SimStreams;
using ::testing::HasSubstr;

const Server kLeader{.id = {"n2"}, .address = {"leader:7401"}};
constexpr std::uint8_t kKind = 100;

class LeaderPeerTest : public ::testing::Test {
 public:
  ~LeaderPeerTest() override {
    on_loop([this] { peer.reset(); });
    own_server.reset();
    port.reset();
    here->kill();
    there->kill();
    while (scheduler.run_next()) {  // events in flight hold streams, and streams hold the runtimes
    }
  }

  void run_for(Duration duration) {
    bool reached = false;
    scheduler.after(duration, 0, [&reached] { reached = true; });
    while (!reached && scheduler.run_next()) {
    }
  }
  void on_loop(Fn<void()> task) { here->run_on_loop(task); }
  void follow(const std::optional<Server>& leader) {
    on_loop([&] { peer->follow(leader); });
  }
  void call() {
    on_loop([this] {
      peer->call(kKind, SharedBytes::copy_of("question"), 10s,
                 [this](Result<SharedBytes> answer) { answers.push_back(std::move(answer)); });
    });
  }
  Error error_of_call() {
    answers.clear();
    call();
    run_for(1s);
    return answers.size() == 1 && !answers[0] ? answers[0].error() : Error{.detail = "no error"};
  }

  Scheduler scheduler{1};
  SimStreams streams{scheduler, {}, 3};
  std::shared_ptr<SimRuntime> here =
      std::make_shared<SimRuntime>(scheduler, ::proa::testing::SimRuntimeOptions{}, 1);
  std::shared_ptr<SimRuntime> there =
      std::make_shared<SimRuntime>(scheduler, ::proa::testing::SimRuntimeOptions{.server = 1}, 2);
  std::shared_ptr<StreamLayer> port = streams.layer(there, kLeader.address);
  std::optional<CallServer> own_server{std::in_place, here,
                                       std::shared_ptr<StreamLayer>{streams.layer(here, {"here"})},
                                       CallOptions{}};
  std::optional<LeaderPeer> peer{std::in_place, here, own_server->port()};
  std::vector<Result<SharedBytes>> answers;
};

TEST_F(LeaderPeerTest, GetsTheAnswersAndRefusalsOfTheLeader) {
  CallServer leader{there, port, {}};
  int calls = 0;
  leader.port()->on(kKind, [&calls](const SharedBytes& body, CallPort::Respond respond) {
    EXPECT_EQ(text_of(body), "question");
    if (++calls == 1) return respond(SharedBytes::copy_of("answer"));
    respond(refused(Errc::not_leader, "no"));
  });
  ASSERT_TRUE(leader.start());
  follow(kLeader);
  call();
  call();
  run_for(1s);
  ASSERT_EQ(answers.size(), 2U);
  ASSERT_TRUE(answers[0]);
  EXPECT_EQ(text_of(*answers[0]), "answer");
  EXPECT_EQ(answers[1].error().code, Errc::not_leader);
  EXPECT_EQ(answers[1].error().outcome, Outcome::not_executed);
}

// Servers of hashicorp/raft do so, but also a proxy that does not reach its server.
TEST_F(LeaderPeerTest, ALeaderThatClosesBeforeItsGreetingIsFirstUnreachable) {
  ASSERT_TRUE(port->listen([](std::unique_ptr<Stream> stream) { stream.reset(); }));
  follow(kLeader);
  for (int second = 0; second < 20; ++second) {
    const Error why = error_of_call();
    if (second != 3) {
      EXPECT_EQ(why.code, second < 3 ? Errc::peer_unreachable : Errc::unsupported_protocol);
    }
    EXPECT_EQ(why.outcome, Outcome::not_executed);
    EXPECT_THAT(why.detail, HasSubstr("leader:7401"));
  }

  port->stop_listening();
  std::optional<CallServer> leader{std::in_place, there, port, CallOptions{}};
  leader->port()->on(kKind,
                     [](const SharedBytes& body, CallPort::Respond respond) { respond(body); });
  ASSERT_TRUE(leader->start());
  run_for(1s);  // the longest pause before it is dialled again
  answers.clear();
  call();
  run_for(100ms);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_TRUE(answers[0]);
  leader.reset();
  ASSERT_TRUE(port->listen([](std::unique_ptr<Stream> stream) { stream.reset(); }));
  error_of_call();  // the connection had broken
  EXPECT_EQ(error_of_call().code, Errc::peer_unreachable) << "the time begins anew";
}

TEST_F(LeaderPeerTest, ALeaderThatDoesNotKnowTheRequestIsUnsupported) {
  CallServer leader{there, port, {}};
  ASSERT_TRUE(leader.start());
  follow(kLeader);
  EXPECT_EQ(error_of_call().code, Errc::unsupported_protocol);
  leader.port()->on(kKind, [](const SharedBytes&, CallPort::Respond respond) {
    respond(refused(Errc::protocol_error, "a question of the future"));
  });
  const Error why = error_of_call();
  EXPECT_EQ(why.code, Errc::unsupported_by_leader);
  EXPECT_EQ(why.outcome, Outcome::not_executed);
}

// Its address may lead to a server of another cluster, which may lead there.
TEST_F(LeaderPeerTest, NoOtherServerGetsTheCalls) {
  CallOptions options;
  options.hello.id = {"x"};
  std::optional<CallServer> other{std::in_place, there, port, options};
  int calls = 0;
  const auto answer = [&calls](const SharedBytes& body, CallPort::Respond respond) {
    ++calls;
    respond(body);
  };
  other->port()->on(kKind, answer);
  ASSERT_TRUE(other->start());
  follow(kLeader);
  const Error why = error_of_call();
  EXPECT_EQ(why.code, Errc::not_leader);
  EXPECT_EQ(why.outcome, Outcome::not_executed);
  EXPECT_THAT(why.detail, HasSubstr("at leader:7401, the address of n2, x answers"));
  EXPECT_EQ(calls, 0);

  other.reset();
  options.hello.id = kLeader.id;
  CallServer leader{there, port, options};
  leader.port()->on(kKind, answer);
  ASSERT_TRUE(leader.start());
  run_for(1s);  // the longest pause before it is dialled again
  answers.clear();
  call();
  run_for(1s);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_TRUE(answers[0]);
}

TEST_F(LeaderPeerTest, NoServerOfAnotherClusterGetsTheCalls) {
  ClusterId ours{7};
  ClusterId theirs{8};
  own_server->port()->belong_to([&ours] { return ours; });
  CallOptions options;
  options.hello.id = kLeader.id;
  CallServer leader{there, port, options};
  leader.port()->belong_to([&theirs] { return theirs; });
  leader.port()->on(kKind,
                    [](const SharedBytes& body, CallPort::Respond respond) { respond(body); });
  ASSERT_TRUE(leader.start());
  follow(kLeader);
  const Error why = error_of_call();
  EXPECT_EQ(why.code, Errc::not_leader);
  EXPECT_EQ(why.outcome, Outcome::not_executed);
  EXPECT_THAT(why.detail, HasSubstr("the address of n2, a server of another cluster answers"));

  for (const ClusterId known : {ClusterId{7}, ClusterId{}}) {  // 0: it does not know its cluster
    theirs = known;
    follow(std::nullopt);
    follow(kLeader);
    answers.clear();
    call();
    run_for(100ms);
    ASSERT_EQ(answers.size(), 1U);
    EXPECT_TRUE(answers[0]);
  }
}

TEST_F(LeaderPeerTest, CallsToAnEarlierLeaderEndSoonWithAnUnknownOutcome) {
  CallServer leader{there, port, {}};
  std::vector<CallPort::Respond> unanswered;
  leader.port()->on(kKind, [&](const SharedBytes&, CallPort::Respond respond) {
    unanswered.push_back(std::move(respond));
  });
  ASSERT_TRUE(leader.start());
  follow(kLeader);
  call();
  run_for(2s);
  EXPECT_EQ(unanswered.size(), 1U);
  EXPECT_TRUE(answers.empty());
  follow(Server{.id = {"n3"}, .address = {"next:7401"}});
  run_for(900ms);
  EXPECT_TRUE(answers.empty()) << "it may still answer";
  run_for(200ms);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].error().outcome, Outcome::unknown);
}

// A link that outlived its owner would keep the runtime alive.
TEST_F(LeaderPeerTest, CallsToAnEarlierLeaderEndWithThePeer) {
  follow(kLeader);
  on_loop([this] {
    peer->call(kKind, {}, 10s,
               [this](Result<SharedBytes> got) { answers.push_back(std::move(got)); });
    peer->follow(std::nullopt);
    peer.reset();
    EXPECT_EQ(answers.size(), 1U);
  });
}

}  // namespace
}  // namespace proa
