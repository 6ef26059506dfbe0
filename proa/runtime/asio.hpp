#pragma once

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <memory>
#include <utility>

#include "proa/port/future.hpp"
#include "proa/runtime/asio_runtime.hpp"

// For programs that run their own boost::asio::io_context. No other public header includes Asio.

namespace proa {

/// A runtime whose loop is `io`. Exactly one thread must run `io`, and `io` must outlive the
/// runtime, which each Future keeps. Creating or destroying a node on another thread waits for the
/// loop, so `io` must be running then; the log says when it does not, and a call after the end of
/// `io` ends the process with that reason, after ten times RuntimeOptions::stall_reported_after. On
/// the loop itself a node may be created but not destroyed. A task of a lane must not be the last
/// owner of the runtime. Errors: io_error.
Result<std::shared_ptr<AsioRuntime>> make_runtime(boost::asio::io_context& io,
                                                  const RuntimeOptions& options = {});

/// Waits for a future with any completion token of Asio. For example, `co_await
/// async_get(std::move(future), boost::asio::use_awaitable)` returns a Result<T>. The handler runs
/// on its own executor, whose context must outlive the node.
template <class T, class CompletionToken>
auto async_get(Future<T> future, CompletionToken&& token) {
  return boost::asio::async_initiate<CompletionToken, void(Result<T>)>(
      [](auto handler, Future<T> awaited) {
        // Without work, io_context::run() would return before the future completes.
        auto executor = boost::asio::get_associated_executor(handler);
        auto work = boost::asio::make_work_guard(executor);
        std::move(awaited).then(
            [handler = std::move(handler), work = std::move(work)](Result<T> result) mutable {
              const auto on = work.get_executor();
              boost::asio::dispatch(
                  on, [handler = std::move(handler), result = std::move(result)]() mutable {
                    std::move(handler)(std::move(result));
                  });
            });
      },
      token, std::move(future));
}

}  // namespace proa
