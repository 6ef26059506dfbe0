#include "server/process/startup_replica.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "proa/testing/sim/sim_runtime.hpp"

namespace proa::server {
namespace {

using namespace std::chrono_literals;
using ::proa::testing::Scheduler;
using ::proa::testing::SimRuntime;

/// Answers every request at once and remembers its text.
struct Recorder final : Replica {
  void write(Write one) override { answer(one); }
  void read(Read one) override { answer(one); }
  void answer(auto& request) {
    received += std::string{text_of(request.batch)} + " ";
    request.done(kv::Replies{});
  }
  void set_listener(Fn<void(const kv::Events&)> given) override { listener = std::move(given); }
  void set_interest(kv::Interest given) override { interest = given; }
  std::shared_ptr<const kv::Settings> settings() const override { return {}; }
  ReplicaStatus status() const override { return {}; }
  std::string received;
  Fn<void(const kv::Events&)> listener;
  kv::Interest interest;
};

class StartupReplicaTest : public ::testing::Test {
 public:
  ~StartupReplicaTest() override { runtime->kill(); }

  void run_for(Duration duration) {
    bool reached = false;
    scheduler.after(duration, 0, [&reached] { reached = true; });
    while (!reached && scheduler.run_next()) {
    }
  }
  void on_loop(Fn<void()> task) { runtime->run_on_loop(task); }
  ReplyDone done() {
    return [this](const Result<kv::Replies>& reply) {
      reply ? ++answers : ++refusals[reply.error().code];
      if (!reply) last_detail = reply.error().detail;
    };
  }
  void write(const std::string& command) {
    on_loop([&] { replica->write({.batch = SharedBytes::copy_of(command), .done = done()}); });
  }
  void read(const std::string& key) {
    on_loop([&] { replica->read({.batch = SharedBytes::copy_of(key), .done = done()}); });
  }

  Scheduler scheduler{1};
  std::shared_ptr<SimRuntime> runtime =
      std::make_shared<SimRuntime>(scheduler, ::proa::testing::SimRuntimeOptions{}, 1);
  std::shared_ptr<StartupReplica> replica = std::make_shared<StartupReplica>(
      runtime, ServerId{"n1"}, [] { return std::string{"this server is starting"}; },
      WaitingLimits{.requests_max = 4, .bytes_max = 100});
  std::size_t answers = 0;
  std::map<Errc, std::size_t> refusals;
  std::string last_detail;
};

TEST_F(StartupReplicaTest, RequestsGoOnInTheirOrderWhenRaftRuns) {
  write("a");
  read("b");
  write("c");
  run_for(1s);
  EXPECT_EQ(answers, 0U);
  Recorder next;
  on_loop([&] { replica->hand_over(next); });
  EXPECT_EQ(next.received, "a b c ");
  EXPECT_EQ(answers, 3U);
  run_for(5s);
  EXPECT_TRUE(refusals.empty());
}

TEST_F(StartupReplicaTest, HandsListenerAndInterestOver) {
  replica->set_listener([](const kv::Events&) {});
  replica->set_interest({.messages = true});
  Recorder next;
  on_loop([&] { replica->hand_over(next); });
  EXPECT_TRUE(next.listener);
  EXPECT_TRUE(next.interest.messages);
}

TEST_F(StartupReplicaTest, RequestsAreRefusedWithTheReasonAfterTheirWait) {
  write("a");
  run_for(1s);
  read("b");
  run_for(kLeaderWait - 1100ms);
  EXPECT_TRUE(refusals.empty());
  run_for(200ms);
  EXPECT_EQ(refusals[Errc::not_leader], 1U);
  EXPECT_EQ(last_detail, "this server is starting");
  run_for(2s);
  EXPECT_EQ(refusals[Errc::not_leader], 2U);
}

TEST_F(StartupReplicaTest, AWithdrawnWriteDoesNotGoOn) {
  write("a");
  read("b");
  on_loop([&] { replica->withdraw(0); });
  write("c");
  run_for(1ms);
  EXPECT_EQ(refusals[Errc::not_leader], 1U);
  Recorder next;
  on_loop([&] { replica->hand_over(next); });
  EXPECT_EQ(next.received, "b c ");
}

TEST_F(StartupReplicaTest, RequestsBeyondTheLimitsAreRefusedAtOnce) {
  write(std::string(101, 'x'));
  run_for(1ms);
  EXPECT_EQ(refusals[Errc::busy], 1U);
  for (const char* command : {"a", "b", "c", "d", "e"})
    write(command);
  run_for(1ms);
  EXPECT_EQ(refusals[Errc::busy], 2U);
  Recorder next;
  on_loop([&] { replica->hand_over(next); });
  EXPECT_EQ(next.received, "a b c d ");
}

}  // namespace
}  // namespace proa::server
