#include "proa/driver/forward/command_queue.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

/// Each letter is a command.
class CommandQueueTest : public ::testing::Test {
 protected:
  void call(std::uint64_t client, std::string_view commands, Instant deadline = {3s}) {
    for (std::size_t at = 0; at < commands.size(); ++at) {
      queue_.add({.data = SharedBytes::copy_of(commands.substr(at, 1)), .client = client},
                 deadline);
    }
  }
  /// Returns the commands that the leader gets. Overtaken ones follow after an exclamation mark.
  std::string send(bool has_leader = true) {
    CommandQueue::Ready ready = queue_.take_ready(has_leader);
    std::string names;
    for (CommandQueue::Command& command : ready.to_send) {
      names += text_of(command.proposal.data);
      sent_.emplace(text_of(command.proposal.data), std::move(command));
    }
    return names + names_of(ready.overtaken, "!");
  }
  void accept(const std::string& command) { queue_.ended(sent_.extract(command).mapped(), true); }
  void refuse(const std::string& command) {
    queue_.begin_attempt();
    queue_.refused(std::move(sent_.extract(command).mapped()));
  }
  static std::string names_of(const std::vector<Proposal>& proposals, std::string before = "") {
    for (const Proposal& proposal : proposals)
      before += text_of(proposal.data);
    return proposals.empty() ? "" : before;
  }

  CommandQueue queue_;
  std::map<std::string, CommandQueue::Command> sent_;  ///< and not answered
};

TEST_F(CommandQueueTest, CommandsWaitForALeaderInTheirOrder) {
  call(1, "ab");
  call(2, "c");
  EXPECT_EQ(send(false), "");
  EXPECT_EQ(queue_.waiting(), 3U);
  queue_.begin_attempt();
  call(1, "d");
  EXPECT_EQ(send(), "abcd");
  for (const char* command : {"a", "b", "c"})
    accept(command);
  EXPECT_FALSE(queue_.idle());
  accept("d");
  EXPECT_TRUE(queue_.idle());
}

TEST_F(CommandQueueTest, ARefusedCommandIsSentToTheNextLeader) {
  call(1, "a");
  EXPECT_EQ(send(), "a");
  refuse("a");
  EXPECT_EQ(send(false), "");
  EXPECT_EQ(send(), "a");
}

// The old leader may still refuse `a`, which must then come before `b`.
TEST_F(CommandQueueTest, AClientWaitsWhileAnEarlierLeaderHasSomeOfItsCommands) {
  call(1, "a");
  EXPECT_EQ(send(), "a");
  queue_.begin_attempt();
  call(1, "b");
  call(2, "c");
  EXPECT_EQ(send(), "c");
  call(1, "d");
  EXPECT_EQ(send(), "");
  refuse("a");
  EXPECT_EQ(send(), "abd");
}

TEST_F(CommandQueueTest, AClientGoesOnOnceTheEarlierLeaderHasAnswered) {
  call(1, "ab");
  EXPECT_EQ(send(), "ab");
  queue_.begin_attempt();
  call(1, "c");
  accept("a");
  EXPECT_EQ(send(), "");
  accept("b");
  EXPECT_EQ(send(), "c");
}

TEST_F(CommandQueueTest, ARefusedCommandIsNotSentAfterALaterOneOfItsClient) {
  call(1, "abc");
  EXPECT_EQ(send(), "abc");
  refuse("a");
  EXPECT_EQ(send(), "") << "b may have been executed";
  accept("b");
  refuse("c");
  EXPECT_EQ(send(), "c!a");
}

// As after a transfer of leadership that has failed.
TEST_F(CommandQueueTest, ACommandThatThisServerRefusedKeepsItsPlaceAndDeadline) {
  call(1, "ab", {1s});
  EXPECT_EQ(send(), "ab");
  for (auto& [name, command] : sent_)
    queue_.ended(command, true);
  for (const char* name : {"b", "a"})
    queue_.add(std::move(sent_.at(name).proposal), {9s});
  call(1, "c", {2s});
  EXPECT_EQ(send(false), "");
  EXPECT_EQ(queue_.deadline(), Instant{1s});
  EXPECT_EQ(send(), "abc");
}

TEST_F(CommandQueueTest, ReturnsThoseThatFoundNoLeaderInTime) {
  call(1, "a", {3s});
  call(2, "b", {4s});
  EXPECT_EQ(send(false), "");
  EXPECT_EQ(names_of(queue_.take_overdue({2s})), "");
  EXPECT_EQ(names_of(queue_.take_overdue({3s})), "a");
  EXPECT_EQ(queue_.deadline(), Instant{4s});
  EXPECT_EQ(names_of(queue_.take_all()), "b");
  EXPECT_TRUE(queue_.idle());
  EXPECT_EQ(queue_.deadline(), Instant::never());
}

}  // namespace
}  // namespace proa::driver
