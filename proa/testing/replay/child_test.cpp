#include "proa/testing/replay/child.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <stdexcept>

#include "proa/base/assert.hpp"

namespace proa::testing {
namespace {

std::string no_text(const std::string&) { return {}; }

TEST(Child, ReturnsTheTextOfItsTask) {
  const std::string long_text(1'000'000, 'x');  // more than a pipe holds
  const auto reported =
      run_in_child({.run = [&] { return std::string{long_text}; }, .last_words = no_text});
  ASSERT_TRUE(reported) << reported.error().detail;
  EXPECT_EQ(*reported, long_text);
}

TEST(Child, ReportsAFailedAssertion) {
  const int one = 1;
  const auto reported = run_in_child({.run = [&]() -> std::string {
                                        PROA_ASSERT(one == 2);
                                        return "not this";
                                      },
                                      .last_words = [](const std::string& what) { return what; }});
  ASSERT_TRUE(reported) << reported.error().detail;
  EXPECT_EQ(reported->find("assertion failed: one == 2 ("), 0U) << *reported;
}

TEST(Child, ThatThrowsIsAnError) {
  try {
    EXPECT_FALSE(run_in_child(
        {.run = []() -> std::string { throw std::runtime_error{"rare"}; }, .last_words = no_text}));
  } catch (const std::runtime_error&) {
    ::_exit(0);  // a child that has left its task
  }
}

TEST(Child, ThatDiesWithoutAReportIsAnError) {
  const auto reported = run_in_child({.run = []() -> std::string {
                                        std::raise(SIGKILL);
                                        return "not this";
                                      },
                                      .last_words = no_text});
  ASSERT_FALSE(reported);
  EXPECT_NE(reported.error().detail.find("signal 9"), std::string::npos) << reported.error().detail;
}

}  // namespace
}  // namespace proa::testing
