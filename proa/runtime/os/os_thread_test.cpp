#include "proa/runtime/os/os_thread.hpp"

#include <gtest/gtest.h>

#include <csignal>

#include <cstddef>

namespace proa::detail {
namespace {

constexpr std::size_t kMiB = std::size_t{1} << 20;

/// The stack of an OsThread in a process whose threads get `default_bytes`.
std::size_t stack_bytes_with(std::size_t default_bytes) {
  pthread_attr_t before = {};
  pthread_attr_t changed = {};
  EXPECT_EQ(::pthread_getattr_default_np(&before), 0);
  ::pthread_attr_init(&changed);
  ::pthread_attr_setstacksize(&changed, default_bytes);
  EXPECT_EQ(::pthread_setattr_default_np(&changed), 0);
  std::size_t bytes = 0;
  OsThread thread;
  EXPECT_TRUE(thread.start("test", [&bytes] {
    pthread_attr_t own = {};
    ::pthread_getattr_np(::pthread_self(), &own);
    ::pthread_attr_getstacksize(&own, &bytes);
    ::pthread_attr_destroy(&own);
  }));
  thread.join();
  ::pthread_setattr_default_np(&before);
  ::pthread_attr_destroy(&before);
  ::pthread_attr_destroy(&changed);
  return bytes;
}

TEST(OsThread, HasALargeStackIfTheDefaultIsSmall) { EXPECT_GE(stack_bytes_with(kMiB), 8 * kMiB); }

TEST(OsThread, KeepsALargerDefaultStack) { EXPECT_GE(stack_bytes_with(16 * kMiB), 16 * kMiB); }

TEST(OsThread, LeavesSignalsToTheProgramAndLetsItsCrashHandlerRun) {
  sigset_t blocked = {};
  OsThread thread;
  ASSERT_TRUE(thread.start("test", [&] { ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked); }));
  thread.join();
  EXPECT_EQ(::sigismember(&blocked, SIGTERM), 1);
  EXPECT_EQ(::sigismember(&blocked, SIGSEGV), 0);
  EXPECT_EQ(::sigismember(&blocked, SIGBUS), 0);
}

}  // namespace
}  // namespace proa::detail
