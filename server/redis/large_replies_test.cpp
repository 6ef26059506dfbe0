#include "server/redis/large_replies.hpp"

#include <gtest/gtest.h>

#include <string>

#include "proa/testing/sim/sim_runtime.hpp"

namespace proa::server {
namespace {

struct ManyLargeReplies : ::testing::Test {
  ~ManyLargeReplies() override { runtime->kill(); }

  /// A connection with `count` replies that each fill half a turn.
  void send(char name, int count) {
    for (; count > 0 && replies->may_send(LargeReplies::kBytesPerTurn / 2); --count)
      sent += name;
    if (count > 0) replies->wait([this, name, count] { send(name, count); });
  }

  ::proa::testing::Scheduler scheduler{1};
  std::shared_ptr<::proa::testing::SimRuntime> runtime =
      std::make_shared<::proa::testing::SimRuntime>(scheduler, ::proa::testing::SimRuntimeOptions{},
                                                    1);
  std::shared_ptr<LargeReplies> replies = std::make_shared<LargeReplies>(runtime);
  std::string sent;
};

TEST_F(ManyLargeReplies, LeaveInTurnsAndSmallOnesAtOnce) {
  runtime->loop().post([this] {
    send('a', 5);
    send('b', 3);
    send('c', 1);
    EXPECT_EQ(sent, "aa");
    EXPECT_TRUE(replies->may_send(LargeReplies::kBytesMin - 1));
  });
  while (scheduler.run_next()) {
  }
  EXPECT_EQ(sent, "aaaabbcab");
}

}  // namespace
}  // namespace proa::server
