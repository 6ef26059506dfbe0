#include "cli/terminal/output.hpp"

#include <gtest/gtest.h>

namespace proa::cli {
namespace {

// Scripts of users compare these numbers.
TEST(ExitCodes, FollowFromTheError) {
  const auto code_for = [](Errc code) {
    return static_cast<int>(report(Error{.code = code, .detail = "a reason; an advice"}));
  };
  EXPECT_EQ(code_for(Errc::io_error), 1);
  EXPECT_EQ(code_for(Errc::invalid_config), 2);
  EXPECT_EQ(code_for(Errc::peer_unreachable), 3);
  EXPECT_EQ(code_for(Errc::unsupported_protocol), 3);
  EXPECT_EQ(code_for(Errc::not_leader), 4);
  EXPECT_EQ(code_for(Errc::configuration_changed), 6);
  EXPECT_EQ(code_for(Errc::cannot_bootstrap), 6);
  EXPECT_EQ(code_for(Errc::leadership_lost), 8);
  EXPECT_EQ(code_for(Errc::deadline), 8);
}

TEST(ExitCodes, OfAChangeTellWhetherItMayHaveBeenMade) {
  const auto code_for = [](Errc code, Outcome outcome) {
    return static_cast<int>(
        report_change({.code = code, .outcome = outcome, .detail = "a reason"}, "an advice"));
  };
  EXPECT_EQ(code_for(Errc::peer_unreachable, Outcome::unknown), 8);
  EXPECT_EQ(code_for(Errc::shutdown, Outcome::unknown), 8);
  EXPECT_EQ(code_for(Errc::peer_unreachable, Outcome::not_executed), 3);
  EXPECT_EQ(code_for(Errc::shutdown, Outcome::not_executed), 1);
  EXPECT_EQ(code_for(Errc::invalid_config, Outcome::unknown), 2);
  EXPECT_EQ(code_for(Errc::corrupt, Outcome::unknown), 1);
}

}  // namespace
}  // namespace proa::cli
