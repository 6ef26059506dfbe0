#include "proa/driver/forward/follower_order.hpp"

#include <gtest/gtest.h>

namespace proa::driver {
namespace {

const FollowerSession b{.follower = {"b"}, .session = 7};
const FollowerSession c{.follower = {"c"}, .session = 8};

TEST(FollowerOrder, RefusesACommandThatArrivesAfterALaterOne) {
  FollowerOrder order;
  EXPECT_TRUE(order.take(b, 1));
  EXPECT_TRUE(order.take(b, 5));
  EXPECT_FALSE(order.take(b, 4));
  EXPECT_FALSE(order.take(b, 5));
  EXPECT_TRUE(order.take(c, 2)) << "each follower has an order of its own";
  EXPECT_TRUE(order.take({.follower = {"b"}, .session = 9}, 1)) << "it has started again";
}

TEST(FollowerOrder, ForgetsOnlyTheLongestSilentSession) {
  FollowerOrder order;
  EXPECT_TRUE(order.take(b, 1));
  EXPECT_TRUE(order.take(c, 1));
  EXPECT_TRUE(order.take(b, 2));
  for (std::uint64_t session = 1; session < FollowerOrder::kSessionsMax; ++session)
    EXPECT_TRUE(order.take({.follower = {"d"}, .session = session}, 1));
  EXPECT_FALSE(order.take(b, 2));
  EXPECT_TRUE(order.take(c, 1));
}

}  // namespace
}  // namespace proa::driver
