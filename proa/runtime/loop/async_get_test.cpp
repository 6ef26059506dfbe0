#include <gtest/gtest.h>

#include <boost/version.hpp>

#if BOOST_VERSION >= 107700
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <future>
#include <vector>

#include "proa/runtime/asio.hpp"

namespace proa {
namespace {

namespace asio = boost::asio;

struct CancelledAsyncGet : testing::Test {
  CancelledAsyncGet() {
    const auto handler = [this](Result<int> result) { results.push_back(std::move(result)); };
    async_get(promise.future(),
              asio::bind_cancellation_slot(signal.slot(), asio::bind_executor(io, handler)));
  }
  void poll() {
    io.restart();
    io.poll();
  }

  asio::io_context io;
  asio::cancellation_signal signal;
  Promise<int> promise{nullptr};
  std::vector<Result<int>> results;
};

TEST_F(CancelledAsyncGet, EndsOnceWithAnUnknownOutcomeAndLetsTheContextEnd) {
  signal.emit(asio::cancellation_type::terminal);
  poll();
  EXPECT_TRUE(io.stopped());
  promise.complete(7);
  poll();
  ASSERT_EQ(results.size(), 1U);
  EXPECT_EQ(results[0].error().code, Errc::deadline);
  EXPECT_EQ(results[0].error().outcome, Outcome::unknown);
}

TEST(CancelledAsyncGetOfAPlainCallback, RunsItOnTheLoop) {
  const auto runtime = make_runtime().value();
  asio::cancellation_signal signal;
  Promise<int> promise{runtime};
  std::promise<bool> on_loop;
  const auto callback = [&](const Result<int>&) { on_loop.set_value(runtime->on_loop()); };
  async_get(promise.future(), asio::bind_cancellation_slot(signal.slot(), callback));
  signal.emit(asio::cancellation_type::terminal);
  EXPECT_TRUE(on_loop.get_future().get());
  Fn<void()> complete = [&] { promise.complete(7); };
  runtime->run_on_loop(complete);
}

// The operation cannot be taken back.
TEST_F(CancelledAsyncGet, GoesOnIfTheCallerAsksForNoEffects) {
  signal.emit(asio::cancellation_type::total);
  poll();
  promise.complete(7);
  poll();
  signal.emit(asio::cancellation_type::terminal);
  poll();
  ASSERT_EQ(results.size(), 1U);
  EXPECT_EQ(results[0].value(), 7);
}

}  // namespace
}  // namespace proa
#endif
