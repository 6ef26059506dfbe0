#include <set>

#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

/// A leader of three servers with a slow disk or state machine. Its followers acknowledge at once.
struct DriverWithLimits : DriverOfAServer {
  DriverWithLimits() : DriverWithLimits({.inline_percent = 0}) {}
  explicit DriverWithLimits(Setting setting) : DriverOfAServer(setting) {}

  /// Each disk operation from now on takes this long.
  void stall_disk(Duration time) {
    runtime->set_disk_cost([time] { return time; });
  }
  void end_stall() { runtime->set_disk_cost(nullptr); }
  void stall_state_machine(Duration most = 500ms) { runtime->set_task_max(Lane::fsm, most); }

  void accept_everything() {
    for (const char* name : {"b", "c"}) {
      while (!transport->peers[name]->append.empty()) {
        accept_append(name);
        settle();
      }
      while (!transport->peers[name]->control.empty()) {
        answer(name, Channel::control, AppendEntriesReply{.term = {2}, .success = true});
        settle();
      }
    }
  }
  void read_index() {
    Promise<LogIndex> promise{runtime};
    Future<LogIndex> future = promise.future();
    hand_over(ReadIndexCall{.promise = std::move(promise)}, std::move(future));
  }
  /// Adds or removes nonvoter `d`.
  void change(bool adds) {
    Promise<LogIndex> promise{runtime};
    Future<LogIndex> future = promise.future();
    const core::ChangeKind kind =
        adds ? core::ChangeKind::add_nonvoter : core::ChangeKind::remove_server;
    hand_over(ChangeCall{.change = {.kind = kind, .server = {.id = {"d"}, .address = {"d"}}},
                         .promise = std::move(promise)},
              std::move(future));
  }
  /// Proposes in rounds of one command. The followers commit each round that begins.
  void propose_one_by_one(std::size_t count) {
    for (std::size_t at = 0; at < count; ++at) {
      propose();
      settle();
      accept_everything();
    }
  }
  std::string stand() const {
    const core::View& now = listener->view;
    return "last " + to_string(now.last_log.index) + ", committed " + to_string(now.commit_index) +
           ", durable " + to_string(now.durable_index);
  }
  template <class Condition>
  void run_with_followers_until(Condition condition) {
    for (int at = 0; at < 2000 && !condition(); ++at) {
      accept_everything();
      settle();
    }
    ASSERT_TRUE(condition());
  }

 private:
  void hand_over(Call call, Future<LogIndex> future) {
    std::move(future).then([this](Result<LogIndex> result) {
      answers.push_back(result ? "ok" : std::string{to_string(result.error().code)});
    });
    if (inbox->push(std::move(call)) != Inbox::Pushed::wake_loop) return;
    runtime->loop().post([this] { driver->take_calls(); });
  }
};
struct DriverWithFewWaiters : DriverWithLimits {
  DriverWithFewWaiters() : DriverWithLimits({.inline_percent = 0, .inbox_requests_max = 3}) {}
};
struct DriverWithFewBytes : DriverWithLimits {
  DriverWithFewBytes()
      : DriverWithLimits({.inline_percent = 0, .inbox_bytes_max = 1, .apply_before_sync = true}) {}
};

TEST_F(DriverWithLimits, CommitsNothingWhileItsDiskStalls) {
  become_leader();
  stall_disk(100ms);
  propose_one_by_one(5);
  EXPECT_EQ(stand(), "last 3, committed 2, durable 2");
  EXPECT_EQ(answered(), "");
  end_stall();
  run_with_followers_until([this] { return answers.size() == 5; });
  EXPECT_EQ(answered(), "ok3 ok4 ok5 ok6 ok7");
}

TEST_F(DriverWithFewWaiters, TakesNoMoreProposalsThanItsLimitWhileItsStateMachineIsSlow) {
  become_leader();
  stall_state_machine();
  propose_one_by_one(5);
  EXPECT_EQ(stand(), "last 5, committed 5, durable 5");
  EXPECT_EQ(answered(), "");
  runtime->set_task_max(Lane::fsm, {});
  run_with_followers_until([this] { return answers.size() == 5; });
  EXPECT_EQ(answered(), "ok3 ok4 ok5 ok6 ok7");
}

// One round may exceed the limit, because a single large command must fit.
TEST_F(DriverWithFewBytes, TakesOneRoundAndThenWaitsForItsDisk) {
  become_leader();
  stall_disk(100ms);
  propose(2);
  settle();
  accept_everything();
  propose_one_by_one(2);
  EXPECT_EQ(stand(), "last 4, committed 4, durable 2");
  end_stall();
  run_with_followers_until([this] { return answers.size() == 4; });
  EXPECT_EQ(answered(), "ok3 ok4 ok5 ok6");
}

TEST_F(DriverWithLimits, BeginsRoundsOfLimitedSizeWithoutAPause) {
  become_leader();
  propose(6, std::string(RoundSizes{}.round_bytes / 2, 'x'));
  run_for(8ms);
  EXPECT_EQ(stand(), "last 6, committed 2, durable 6") << "two full rounds";
  accept_append("b");
  settle();
  accept_append("b");
  run_for(100us);
  EXPECT_EQ(stand(), "last 8, committed 4, durable 8");
}

// The limit counts the bytes that are not durable. It does not wait for the state machine, and the
// end of a write requests the turn in which the next round begins.
TEST_F(DriverWithFewBytes, TakesTheNextRoundAsSoonAsTheLastIsDurable) {
  become_leader();
  stall_state_machine(10s);
  propose_one_by_one(1);
  stall_disk(20ms);
  propose_one_by_one(1);
  propose();
  settle();
  EXPECT_EQ(stand(), "last 4, committed 4, durable 3");
  run_for(20ms);
  EXPECT_EQ(stand(), "last 5, committed 4, durable 4");
  EXPECT_EQ(answered(), "");
}

TEST_F(DriverWithFewWaiters, RefusesTheProposalsInTheInboxWhenItLosesItsLeadership) {
  become_leader();
  stall_state_machine(1h);
  propose_one_by_one(5);
  EXPECT_EQ(stand(), "last 5, committed 5, durable 5");
  run_for(1s);  // no follower answers any more
  EXPECT_EQ(answered(), "not_leader not_leader");
}

// A majority confirms a read index, which then waits for this server's state machine.
TEST_F(DriverWithFewWaiters, RefusesReadsOnceTooManyWaitForItsStateMachine) {
  become_leader();
  stall_state_machine(10s);
  propose_one_by_one(1);
  for (std::size_t at = 0; at < 2 * kOpenCallsMax; ++at) {
    read_index();
    if (at % 1024 == 0) settle(), accept_everything();
  }
  settle();
  accept_everything();
  ASSERT_GT(answers.size(), kOpenCallsMax / 2);
  EXPECT_EQ(std::set<std::string>(answers.begin(), answers.end()), std::set<std::string>{"busy"});
}

// A leader without a reply repeats its request any number of times.
TEST_F(DriverWithLimits, FreesTheEntriesOfARepeatedAppendWhileItsDiskStalls) {
  stall_disk(100ms);
  receive_append({.term = {1}, .index = {1}}, entries_at(2, {2}));
  settle();
  EntryView again = entries_at(2, {2});
  const std::weak_ptr<const EntryBlock> block = again.runs().front().block;
  receive_append({.term = {1}, .index = {1}}, std::move(again));
  settle();
  EXPECT_EQ(listener->view.durable_index, LogIndex{1});
  EXPECT_TRUE(block.expired());
}

// Configuration changes do not wait in the inbox like proposals, so they have their own limit.
TEST_F(DriverWithFewWaiters, RefusesChangesOnceTooManyWaitForItsStateMachine) {
  become_leader();
  stall_state_machine(1h);
  for (std::size_t at = 0; at < kChangesInLogMax + 20; ++at) {
    change(at % 2 == 0);
    settle();
    accept_everything();
  }
  EXPECT_GT(listener->view.commit_index, LogIndex{kChangesInLogMax});
  EXPECT_LT(listener->view.last_log.index, LogIndex{kChangesInLogMax + 20});
  ASSERT_FALSE(answers.empty());
  EXPECT_EQ(answers.back(), "busy");
}

struct DriverWithASlowDisk : DriverOfAServer {
  DriverWithASlowDisk() : DriverOfAServer(Setting{.inline_percent = 0}) {}
};

// A candidate without pre-votes may bring a new term several times a second.
TEST_F(DriverWithASlowDisk, KeepsOnlyTheNewestTermWaiting) {
  runtime->set_task_max(Lane::log, std::chrono::hours{1});
  for (std::uint64_t term = 2; term < 10; ++term) {
    receive_append({{1}, {1}}, {}, {term});
    settle();
  }
  runtime->set_task_max(Lane::log, {});
  run_until([this] { return std::ranges::contains(journal.words, "accepted"); });
  const auto saves = [](const std::string& word) { return word.starts_with("save"); };
  EXPECT_EQ(std::ranges::count_if(journal.words, saves), 2) << journal.take();
}

// The loop must be free for reads and for the replies of the followers.
TEST_F(DriverOfAServer, WritesOnTheLoopOnlyWhileWritesAreSmallAndQuick) {
  become_leader();
  const auto uses_lane = [this](std::size_t bytes) {
    const std::uint64_t before = runtime->counters(Lane::log).lane_tasks;
    propose(1, std::string(bytes, 'x'));
    settle();
    accept_append("b");
    settle();
    return runtime->counters(Lane::log).lane_tasks > before;
  };
  EXPECT_TRUE(uses_lane(RoundSizes{}.large_write_bytes));
  logs->during_write = [this] { run_for(10 * LogWriter::kShortWriteMax); };
  EXPECT_FALSE(uses_lane(1));
  logs->during_write = {};
  EXPECT_TRUE(uses_lane(1));
  for (int round = 0; round < 10; ++round)
    uses_lane(1);
  EXPECT_FALSE(uses_lane(1));
}

}  // namespace
}  // namespace proa::driver
