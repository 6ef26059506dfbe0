#include "server/replica/large_answers.hpp"

#include <gtest/gtest.h>

namespace proa::server {
namespace {

using namespace std::chrono_literals;

TEST(LargeAnswers, AreSentAtALimitedRate) {
  constexpr std::size_t kMegabyte = 1'000'000;
  const Instant now{60s};
  LargeAnswers answers;
  for (int answer = 0; answer < 3; ++answer)
    EXPECT_TRUE(answers.may_send(now, kMegabyte));
  EXPECT_FALSE(answers.may_send(now + 49ms, kMegabyte));
  EXPECT_TRUE(answers.may_send(now + 50ms, kMegabyte));
  EXPECT_FALSE(answers.may_send(now + 50ms, LargeAnswers::kBytesMin));
}

}  // namespace
}  // namespace proa::server
