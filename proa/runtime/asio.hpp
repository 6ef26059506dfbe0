#pragma once

#include <atomic>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/version.hpp>
#include <memory>
#include <type_traits>
#include <utility>

#include "proa/port/future.hpp"
#include "proa/runtime/asio_runtime.hpp"

#if BOOST_VERSION >= 107700
#include <boost/asio/associated_cancellation_slot.hpp>
#endif

// For programs that run their own boost::asio::io_context. No other public header includes Asio.

namespace proa {

/// A runtime whose loop is `io`. Exactly one thread must run `io`, and `io` must outlive the
/// runtime, which each Future keeps. Creating or destroying a node, or destroying a transport, on
/// another thread waits for the loop, so `io` must be running then; the log says when it does not,
/// and a call after the end of `io` ends the process with that reason, after ten times
/// RuntimeOptions::stall_reported_after. On the loop itself a node may be created but not
/// destroyed. A task of a lane must not be the last owner of the runtime. A handler that blocks for
/// longer than Config::heartbeat_timeout costs a leader its leadership. Each write of the log and
/// each call of the state machine goes to another thread and back. Errors: io_error.
Result<std::shared_ptr<AsioRuntime>> make_runtime(boost::asio::io_context& io,
                                                  const RuntimeOptions& options = {});

namespace future_detail {

/// The handler of async_get, which the result or a cancellation completes, whichever is first.
/// Threads: any.
template <class T, class Handler>
struct AsioWait {
  using HandlerExecutor = boost::asio::associated_executor_t<Handler>;

  explicit AsioWait(Handler waiting)
      : executor(boost::asio::get_associated_executor(waiting)),
        work(executor),
        handler(std::move(waiting)) {}

  void complete(Result<T> result) {
    if (is_complete.exchange(true)) return;
    const auto until_it_returns = std::move(work);
    Handler once = std::move(handler);
    std::move(once)(std::move(result));
  }

  const HandlerExecutor executor;
  /// Without work, io_context::run() would return before the future completes.
  boost::asio::executor_work_guard<HandlerExecutor> work;
  Handler handler;
  std::atomic<bool> is_complete = false;
};

/// A handler without an executor of its own runs on the loop of `runtime`, as after a result.
template <class Wait>
void end_on_cancellation([[maybe_unused]] const std::shared_ptr<Wait>& wait,
                         [[maybe_unused]] const std::shared_ptr<Runtime>& runtime) {
#if BOOST_VERSION >= 107700
  auto slot = boost::asio::get_associated_cancellation_slot(wait->handler);
  if (!slot.is_connected()) return;
  // The slot may outlive the executor's context, so it owns nothing.
  slot.assign([weak = std::weak_ptr{wait}, of_future = std::weak_ptr{runtime}](auto type) {
    const auto open = weak.lock();
    if (open == nullptr || !(type & boost::asio::cancellation_type::terminal)) return;
    const auto cancel = [open] {
      open->complete(fail(Errc::deadline, "the wait was cancelled; the operation goes on"));
    };
    using NoExecutor = boost::asio::associated_executor_t<decltype(cancel)>;
    if (std::is_same_v<typename Wait::HandlerExecutor, NoExecutor>) {
      if (const auto on = of_future.lock()) return on->loop().post(cancel);
    }
    boost::asio::post(open->executor, cancel);
  });
#endif
}

}  // namespace future_detail

/// Waits for a future with any completion token of Asio. For example, `co_await
/// async_get(std::move(future), boost::asio::use_awaitable)` returns a Result<T>. The handler runs
/// on its own executor, whose context must outlive the node. From Boost 1.77 on, a terminal
/// cancellation ends the wait as Future::within does.
template <class T, class CompletionToken>
auto async_get(Future<T> future, CompletionToken&& token) {
  return boost::asio::async_initiate<CompletionToken, void(Result<T>)>(
      []<class Handler>(Handler handler, Future<T> awaited) {
        auto wait = std::make_shared<future_detail::AsioWait<T, Handler>>(std::move(handler));
        future_detail::end_on_cancellation(wait, awaited.runtime());
        std::move(awaited).then([wait = std::move(wait)](Result<T> result) mutable {
          const auto on = wait->executor;
          boost::asio::dispatch(on, [wait = std::move(wait), result = std::move(result)]() mutable {
            wait->complete(std::move(result));
          });
        });
      },
      token, std::move(future));
}

}  // namespace proa
