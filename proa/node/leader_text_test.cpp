// Goal: a follower asks its leader for the published text until it knows that there is none.

#include "proa/node/detail/leader_text.hpp"

#include <gtest/gtest.h>

#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

/// Fails the first calls.
struct ScriptedPort final : CallPort {
  struct Peer final : CallPeer {
    explicit Peer(ScriptedPort& of) : port(of) {}
    void call(std::uint8_t, SharedBytes, Duration, Done done) override {
      Result<SharedBytes> answer = CallWriter{}.text("port 1").take();
      if (port.calls++ < port.failures) answer = fail(port.code, "as planned");
      port.runtime->loop().post([done = std::move(done), answer]() mutable { done(answer); });
    }
    bool is_greeted() const override { return port.greets; }
    ScriptedPort& port;
  };
  void on(std::uint8_t, Handler) override {}
  std::unique_ptr<CallPeer> connect(const ServerAddress&) override {
    return std::make_unique<Peer>(*this);
  }

  std::shared_ptr<Runtime> runtime = {};
  int failures = 1000;
  Errc code = Errc::unsupported_protocol;
  bool greets = false;
  int calls = 0;
};

struct TextOfALeader : ::testing::Test {
  TextOfALeader() {
    port->runtime = runtime;
    text->start();
  }
  ~TextOfALeader() override { runtime->kill(); }
  void follow_for(Duration time) {
    runtime->loop().post([this] {
      core::View view;
      view.leader = {.id = {"b"}, .address = {"b"}};
      publisher->on_state(view, {});
      publisher->on_turn_end();
    });
    run_for(time);
  }
  void run_for(Duration time) {
    bool reached = false;
    scheduler.after(time, 0, [&reached] { reached = true; });
    while (!reached && scheduler.run_next()) {
    }
  }

  testing::Scheduler scheduler{1};
  std::shared_ptr<testing::SimRuntime> runtime =
      std::make_shared<testing::SimRuntime>(scheduler, testing::SimRuntimeOptions{}, 1);
  std::shared_ptr<ScriptedPort> port = std::make_shared<ScriptedPort>();
  std::shared_ptr<Publisher> publisher =
      std::make_shared<Publisher>(runtime, std::make_shared<NullLogger>());
  std::shared_ptr<LeaderText> text = std::make_shared<LeaderText>(
      LeaderText::Parts{.runtime = runtime, .port = port, .self = {"a"}, .publisher = publisher});
};

TEST_F(TextOfALeader, IsKnownAfterConnectionsThatWereReset) {
  port->failures = 3;
  follow_for(15s);
  EXPECT_EQ(publisher->status().leader_published, "port 1");
  publisher->on_end();
  EXPECT_EQ(publisher->status().leader_published, "");
}

// A server of hashicorp/raft logs an error for each of these connections.
TEST_F(TextOfALeader, IsAskedForLessAndLessOftenIfItClosesEachConnection) {
  follow_for(1h);
  EXPECT_EQ(port->calls, 11);
  run_for(10h);
  EXPECT_EQ(port->calls, 21);
}

TEST_F(TextOfALeader, IsAskedForOnceIfItPublishesNone) {
  port->greets = true;
  follow_for(1h);
  EXPECT_EQ(port->calls, 1);
}

TEST_F(TextOfALeader, IsNotAskedForAfterAShutdown) {
  port->code = Errc::peer_unreachable;
  follow_for(1500ms);
  runtime->loop().post([this] { publisher->on_end(); });
  run_for(1h);
  EXPECT_EQ(port->calls, 2);
}

}  // namespace
}  // namespace proa
