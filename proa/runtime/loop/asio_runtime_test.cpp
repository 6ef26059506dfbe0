#include "proa/runtime/asio_runtime.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <functional>
#include <future>
#include <optional>
#include <stdexcept>
#include <thread>

#include "proa/port/future.hpp"
#include "proa/runtime/asio.hpp"
#include "proa/runtime/loop/asio_context.hpp"
#include "proa/runtime/loop/loop_runtime.hpp"
#include "proa/runtime/os/unique_fd.hpp"
#include "proa/runtime/tcp.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using Names = std::vector<std::string>;

/// The thread that runs the io_context.
enum class Loop : std::uint8_t { of_the_runtime, of_the_embedder };

/// A program with its own io_context and a thread that runs it.
class Embedder {
 public:
  ~Embedder() {
    work_.reset();
    thread_.join();
  }
  boost::asio::io_context& io() { return io_; }

 private:
  boost::asio::io_context io_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{
      io_.get_executor()};
  std::thread thread_{[this] { io_.run(); }};
};

class AsioLoop : public testing::TestWithParam<Loop> {
 protected:
  std::shared_ptr<AsioRuntime> make() {
    if (GetParam() == Loop::of_the_runtime) return make_runtime().value();
    return make_runtime(embedder_.emplace().io()).value();
  }
  /// Runs `body` in a handler of the loop and waits until `done` is set.
  template <class Body>
  void on_loop_until_done(Body body) {
    runtime_->loop().post(std::move(body));
    done_.get_future().wait();
  }
  void note(const char* name) { ran_.emplace_back(name); }
  Fn<void()> noting(const char* name) {
    return [this, name] { note(name); };
  }

  std::promise<void> done_;
  Names ran_;  ///< of the loop, until done_ is set
  std::optional<Embedder> embedder_;
  std::shared_ptr<AsioRuntime> runtime_ = make();
};

INSTANTIATE_TEST_SUITE_P(OnAnyThread, AsioLoop,
                         testing::Values(Loop::of_the_runtime, Loop::of_the_embedder),
                         [](const testing::TestParamInfo<Loop>& loop) {
                           return loop.param == Loop::of_the_runtime ? "OfTheRuntime"
                                                                     : "OfTheEmbedder";
                         });

TEST_P(AsioLoop, RunsPostedTasksInOrderOnAThreadThatMayNotBlock) {
  EXPECT_FALSE(runtime_->on_loop());
  EXPECT_TRUE(runtime_->may_block());
  runtime_->loop().post([this] {
    note(runtime_->on_loop() ? "on loop" : "elsewhere");
    note(runtime_->may_block() ? "may block" : "may not block");
  });
  runtime_->loop().post(noting("second"));
  on_loop_until_done([this] { done_.set_value(); });

  EXPECT_THAT(ran_, ElementsAre("on loop", "may not block", "second"));
}

// The order of a turn: input, at_input_end tasks, at_turn_end tasks. Tasks registered while one of
// these runs belong to the next turn.
TEST_P(AsioLoop, KeepsTheOrderOfTheTurn) {
  on_loop_until_done([this] {
    runtime_->at_turn_end([this] {
      note("turn end 1");
      runtime_->at_turn_end([this] {
        note("turn end 2");
        done_.set_value();
      });
    });
    runtime_->at_input_end([this] {
      note("input end 1");
      runtime_->at_turn_end(noting("turn end of the input end"));
      runtime_->at_input_end(noting("input end 2"));
      runtime_->loop().post(noting("input 2"));
    });
    runtime_->loop().post(noting("input 1"));
  });

  EXPECT_THAT(ran_, ElementsAre("input 1", "input end 1", "turn end 1", "input 2", "input end 2",
                                "turn end of the input end", "turn end 2"));
}

TEST_P(AsioLoop, RunOnLoopWaitsForTheTaskAndRunsItAtOnceOnTheLoop) {
  Fn<void()> outer = [this] {
    Fn<void()> inner = noting("inner");
    runtime_->run_on_loop(inner);
    note("outer");
  };
  runtime_->run_on_loop(outer);
  EXPECT_THAT(ran_, ElementsAre("inner", "outer"));
}

TEST_P(AsioLoop, RunsTimersInTheirOrderAndNoneThatWasCancelled) {
  on_loop_until_done([this] {
    const Instant now = runtime_->now();
    runtime_->start_timer(now + std::chrono::milliseconds{3}, [this] { done_.set_value(); });
    runtime_->start_timer(now + std::chrono::milliseconds{2}, noting("second"));
    runtime_->start_timer(now + std::chrono::milliseconds{1}, noting("first"));
    runtime_->cancel_timer(runtime_->start_timer(now, noting("cancelled")));
  });
  EXPECT_THAT(ran_, ElementsAre("first", "second"));
}

TEST_P(AsioLoop, RunsTimersAfterPostedTasks) {
  on_loop_until_done([this] {
    runtime_->start_timer(runtime_->now(), [this] {
      note("timer");
      done_.set_value();
    });
    runtime_->loop().post(noting("posted"));
  });
  EXPECT_THAT(ran_, ElementsAre("posted", "timer"));
}

/// A socket that has received a byte.
class Heartbeat {
 public:
  Heartbeat() {
    std::array<int, 2> ends = {};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    receiver_ = detail::UniqueFd{ends[0]};
    sender_ = detail::UniqueFd{ends[1]};
  }
  void close() { (void)socket_.release(); }
  void when_read(const std::shared_ptr<detail::SocketEvents>& events, Fn<void()> then) {
    ASSERT_TRUE(socket_.open(events, std::move(receiver_)));
    socket_.when_readable(std::move(then));
    const char heartbeat = 1;
    EXPECT_EQ(::write(sender_.get(), &heartbeat, 1), 1);
  }

 private:
  detail::UniqueFd receiver_;
  detail::UniqueFd sender_;
  detail::WatchedSocket socket_;  ///< of the receiver
};

// Given a loop that was blocked while heartbeats arrived and its election deadline passed; when it
// continues, then it reads all heartbeats before the timer runs.
TEST_P(AsioLoop, RunsTimersAfterTheInputOfTheSockets) {
  std::array<Heartbeat, 50> heartbeats;
  on_loop_until_done([&, this] {
    for (Heartbeat& heartbeat : heartbeats)
      heartbeat.when_read(runtime_->context().sockets, noting("heartbeat"));
    runtime_->start_timer(runtime_->now(), [&, this] {
      for (Heartbeat& heartbeat : heartbeats)
        heartbeat.close();
      done_.set_value();
    });
  });
  EXPECT_THAT(ran_, testing::SizeIs(50));
}

TEST_P(AsioLoop, NeedsNoWakeForAPostFromTheCallbackOfASocket) {
  Heartbeat heartbeat;
  bool needs_wake = true;
  on_loop_until_done([&, this] {
    heartbeat.when_read(runtime_->context().sockets, [&, this] {
      std::vector<Fn<void()>> tasks;
      tasks.emplace_back([&, this] {
        heartbeat.close();
        done_.set_value();
      });
      needs_wake = static_cast<detail::LoopRuntime&>(*runtime_).queue_on_loop(tasks);
    });
  });
  EXPECT_FALSE(needs_wake);
}

// A loop that never runs out of input still runs its timers.
TEST_P(AsioLoop, DoesNotStarveTimers) {
  std::function<void()> busy = [&] {
    if (!ran_.empty()) return done_.set_value();
    runtime_->loop().post(busy);
  };
  on_loop_until_done([&, this] {
    busy();
    runtime_->start_timer(runtime_->now(), noting("timer"));
  });
  EXPECT_THAT(ran_, ElementsAre("timer"));
}

/// Checks the order of posts from several threads.
struct Posters {
  static constexpr std::size_t kThreads = 4;
  static constexpr int kPosts = 5000;

  void arrived(std::size_t thread, int post) {
    in_order = in_order && last[thread] + 1 == post;
    last[thread] = post;
  }
  void post_all(Executor& loop, std::size_t thread) {
    for (int post = 1; post <= kPosts; ++post)
      loop.post([this, thread, post] { arrived(thread, post); });
  }

  std::array<int, kThreads> last = {};
  bool in_order = true;
};

TEST_P(AsioLoop, RunsEveryPostOfManyThreadsOnceAndInTheOrderOfEach) {
  Posters posters;
  std::vector<std::thread> threads;
  threads.reserve(Posters::kThreads);
  for (std::size_t number = 0; number < Posters::kThreads; ++number)
    threads.emplace_back([&, number] { posters.post_all(runtime_->loop(), number); });
  for (std::thread& thread : threads)
    thread.join();
  on_loop_until_done([this] { done_.set_value(); });

  EXPECT_TRUE(posters.in_order);
  EXPECT_THAT(posters.last, testing::Each(Posters::kPosts));
}

TEST_P(AsioLoop, CompletesAFutureThatAThreadWaitsFor) {
  Promise<int> promise(runtime_);
  Future<int> future = promise.future();
  runtime_->loop().post([this, promise = std::move(promise)]() mutable {
    runtime_->at_turn_end([promise = std::move(promise)]() mutable { promise.complete(7); });
  });
  EXPECT_EQ(std::move(future).get().value(), 7);
}

TEST_P(AsioLoop, EndsAFutureThatTakesTooLong) {
  Promise<int> promise(runtime_);
  auto limited = promise.future().within(std::chrono::milliseconds{1});
  EXPECT_EQ(std::move(limited).get().error().code, Errc::deadline);
  Fn<void()> complete = [&] { promise.complete(7); };
  runtime_->run_on_loop(complete);
}

TEST_P(AsioLoop, GivesAnotherSeedAtEachCall) { EXPECT_NE(runtime_->seed(), runtime_->seed()); }

/// A logger that sets `gone` when the runtime that owns it is destroyed.
std::shared_ptr<Logger> logger_that_sets(std::promise<void>& gone) {
  return {new NullLogger, [&gone](Logger* logger) {
            delete logger;
            gone.set_value();
          }};
}

TEST(AsioRuntimeEnds, AfterItHasRunAllPostedTasks) {
  std::atomic<int> ran = 0;
  auto runtime = make_runtime().value();
  for (int post = 0; post < 1000; ++post)
    runtime->loop().post([&ran] { ++ran; });
  runtime.reset();
  EXPECT_EQ(ran, 1000);
}

TEST(AsioRuntimeEnds, WhenTheLastOwnerIsACallbackOnItsLoop) {
  std::promise<void> gone;
  auto runtime = make_runtime({.logger = logger_that_sets(gone)}).value();
  Executor& loop = runtime->loop();
  loop.post([owner = std::move(runtime)]() mutable { owner.reset(); });
  gone.get_future().wait();
}

void end_in_a_task_of_a_lane(std::shared_ptr<AsioRuntime> runtime) {
  std::promise<void> lane_is_gone;
  std::promise<void> is_posted;
  Fn<void()> begin = [&, posted = is_posted.get_future()] {
    posted.wait();  // the test's thread has left the runtime
    auto lane = std::shared_ptr<LaneExecutor>(runtime->make_lane(Lane::reader));
    LaneExecutor& on = *lane;
    on.post([&lane_is_gone, owner = std::move(runtime), lane = std::move(lane)]() mutable {
      // The lane is destroyed on the loop, the runtime here.
      owner->loop().post([&lane_is_gone, lane = std::move(lane)]() mutable {
        lane.reset();
        lane_is_gone.set_value();
      });
    });
  };
  runtime->loop().post(std::move(begin));
  is_posted.set_value();
  lane_is_gone.get_future().wait();
}

TEST(AsioRuntimeEnds, WhenTheLastOwnerIsATaskOfALane) {
  std::promise<void> gone;
  end_in_a_task_of_a_lane(make_runtime({.logger = logger_that_sets(gone)}).value());
  gone.get_future().wait();
}

TEST_P(AsioLoop, RunsALaneAndDeliversItsCompletion) {
  std::unique_ptr<LaneExecutor> lane;
  on_loop_until_done([&, this] {
    lane = runtime_->make_lane(Lane::log);
    lane->post_short([this] { runtime_->loop().post(noting("short")); });
    lane->post([&, this] {
      const bool blocks = runtime_->may_block();
      runtime_->loop().post([&, this, blocks] {
        lane.reset();
        note(blocks ? "may block" : "may not block");
        done_.set_value();
      });
    });
  });
  EXPECT_THAT(ran_, ElementsAre("short", "may not block"));
}

TEST(AsyncGet, GivesTheResultToACallbackOnTheExecutorOfTheHandler) {
  Embedder embedder;
  const auto runtime = make_runtime().value();
  Promise<int> promise(runtime);
  std::promise<std::pair<int, bool>> got;
  async_get(
      promise.future(), boost::asio::bind_executor(embedder.io(), [&](const Result<int>& result) {
        got.set_value({result.value(), embedder.io().get_executor().running_in_this_thread()});
      }));
  Fn<void()> complete = [&] { promise.complete(7); };
  runtime->run_on_loop(complete);
  EXPECT_EQ(got.get_future().get(), (std::pair{7, true}));
}

boost::asio::awaitable<void> add_up(Future<int> first, Future<int> second, std::promise<int>& sum) {
  const auto a = co_await async_get(std::move(first), boost::asio::use_awaitable);
  const auto b = co_await async_get(std::move(second), boost::asio::use_awaitable);
  sum.set_value(a.value() + (b ? 0 : 100));
}

TEST(AsyncGet, IsAwaitedByACoroutineThatSeesValuesAndErrors) {
  Embedder embedder;
  const auto runtime = make_runtime(embedder.io()).value();
  Promise<int> first(runtime);
  Promise<int> second(runtime);
  std::promise<int> sum;
  boost::asio::co_spawn(embedder.io(), add_up(first.future(), second.future(), sum),
                        boost::asio::detached);
  Fn<void()> complete = [&] {
    first.complete(7);
    second.complete(fail(Errc::deadline, "late"));
  };
  runtime->run_on_loop(complete);
  EXPECT_EQ(sum.get_future().get(), 107);
}

TEST(AsyncGet, LetsAHandlerThrowAsAnyOfAsio) {
  boost::asio::io_context io;
  const auto runtime = make_runtime(io).value();
  Promise<int> promise(runtime);
  const auto handler = [](const Result<int>&) { throw std::runtime_error{"of the handler"}; };
  async_get(promise.future(), boost::asio::bind_executor(io, handler));
  runtime->loop().post([&] { promise.complete(7); });
  EXPECT_THROW(io.run(), std::runtime_error);
}

// ~Raft relies on it: its caller destroys what the callbacks of futures use.
TEST_P(AsioLoop, RunOnLoopReturnsAfterTheCallbacksOfItsTurn) {
  for (int round = 0; round < 200; ++round) {
    std::atomic<int> ran = 0;
    Fn<void()> task = [&] {
      for (int callback = 0; callback < 1000; ++callback)
        runtime_->at_turn_end([&] { ++ran; });
    };
    runtime_->run_on_loop(task);
    ASSERT_EQ(ran, 1000);
  }
}

/// The child process begins anew, because this one has threads.
struct EmbeddedLoop : testing::Test {
  EmbeddedLoop() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }
};

/// Runs the loop once the log says that no thread does.
class LateLoop final : public Logger {
 public:
  explicit LateLoop(boost::asio::io_context& io) : io_(io) {}
  bool enabled(LogLevel level) const override { return level >= LogLevel::error; }
  void log(LogLevel, std::string_view text) override {
    if (loop_.joinable()) return;
    said_ = text;
    loop_ = std::jthread([this] { io_.run(); });
  }
  const std::string& said() const { return said_; }
  /// Waits for the loop, whose thread may hold the last reference to this logger.
  void join() { loop_.join(); }

 private:
  boost::asio::io_context& io_;
  std::string said_;
  std::jthread loop_;
};

TEST_F(EmbeddedLoop, ThatRunsLateIsWaitedFor) {
  boost::asio::io_context io;
  const auto work = boost::asio::make_work_guard(io);
  const auto log = std::make_shared<LateLoop>(io);
  auto runtime = make_runtime(io, {.logger = log, .stall_reported_after = 10ms}).value();
  bool ran = false;
  Fn<void()> task = [&] { ran = true; };
  runtime->run_on_loop(task);
  EXPECT_TRUE(ran);
  EXPECT_THAT(log->said(), testing::HasSubstr("no thread runs the io_context yet"));
  runtime.reset();
  io.stop();
  log->join();
}

TEST_F(EmbeddedLoop, EndsWhenNoSocketIsOpen) {
  boost::asio::io_context io;
  const auto runtime = make_runtime(io).value();
  std::unique_ptr<StreamLayer> layer = tcp_stream_layer(runtime, {}).value();
  bool has_listened = false;
  boost::asio::post(io, [&] {
    ASSERT_TRUE(layer->listen([](const std::unique_ptr<Stream>&) {}));
    runtime->start_timer(runtime->now() + 1ms, [&] {
      has_listened = true;
      layer->stop_listening();
    });
  });
  io.run();
  EXPECT_TRUE(has_listened);
  io.restart();
  boost::asio::post(io, [&] { layer.reset(); });
  io.run();
}

TEST_F(EmbeddedLoop, ThatHasEndedEndsTheProcessAndSaysWhy) {
  EXPECT_DEATH(
      {
        boost::asio::io_context io;
        const auto runtime = make_runtime(io, {.stall_reported_after = 10ms}).value();
        io.run_for(100ms);
        io.stop();
        Fn<void()> task = [] {};
        runtime->run_on_loop(task);
      },
      "no thread runs the io_context any more");
}

TEST_F(EmbeddedLoop, EndsTheProcessIfACallbackThrows) {
  const auto run = [] {
    boost::asio::io_context io;
    const auto runtime = make_runtime(io).value();
    runtime->loop().post([] { throw std::runtime_error{"half a turn"}; });
    io.run_for(10s);
  };
  EXPECT_DEATH(run(), "half a turn");
}

}  // namespace
}  // namespace proa
