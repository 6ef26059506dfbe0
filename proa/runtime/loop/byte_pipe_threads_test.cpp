// The two sides of a BytePipe on two threads, as with a DirectTransport between two runtimes.
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "proa/port/byte_pipe.hpp"

namespace proa {
namespace {

/// Its post lets other threads run before it returns.
struct SlowExecutor final : Executor {
  void post(Fn<void()>) override {
    is_posting = has_begun = true;
    for (int turn = 0; turn < 100; ++turn)
      std::this_thread::yield();
    is_posting = false;
  }
  void wait_until_begun() const {
    while (!has_begun)
      std::this_thread::yield();
  }

  std::atomic<bool> has_begun = false;
  std::atomic<bool> is_posting = false;
};

SharedBytes chunk() { return SharedBytes::copy_of("x"); }

TEST(BytePipe, TheConsumerMayDestroyItsExecutorAfterStop) {
  for (int run = 0; run < 20; ++run) {
    BytePipe pipe;
    SlowExecutor lane;
    pipe.when_pullable(lane, [] {});
    std::thread producer{[&] { pipe.try_push(chunk()); }};
    lane.wait_until_begun();
    pipe.stop({.code = Errc::shutdown});
    EXPECT_FALSE(lane.is_posting);
    producer.join();
  }
}

TEST(BytePipe, TheProducerMayDestroyItsExecutorAfterFinish) {
  for (int run = 0; run < 20; ++run) {
    BytePipe pipe;
    SlowExecutor loop;
    while (pipe.try_push(chunk())) {
    }
    pipe.when_pushable(loop, [] {});
    std::thread consumer{[&] { pipe.try_pull(); }};
    loop.wait_until_begun();
    pipe.finish(std::nullopt);
    EXPECT_FALSE(loop.is_posting);
    consumer.join();
  }
}

}  // namespace
}  // namespace proa
