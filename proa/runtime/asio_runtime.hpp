#pragma once

#include <memory>

#include "proa/base/result.hpp"
#include "proa/port/runtime.hpp"
#include "proa/runtime/runtime_options.hpp"

namespace proa {

namespace detail {
struct AsioContext;
}  // namespace detail

/// The runtime that tcp_transport needs. Its loop has a thread of its own, or with <proa/asio.hpp>
/// it is the io_context of the program. Release it on any thread, after the node and the transport
/// that run on it.
class AsioRuntime : public Runtime {
 public:
  /// For the stream layers.
  virtual detail::AsioContext& context() = 0;
};

/// Starts one thread for the loop and one for the watchdog; lanes start more when they need them.
/// These threads block all signals but those of a crash. Errors: io_error when the system has no
/// thread or descriptor left.
Result<std::shared_ptr<AsioRuntime>> make_runtime(const RuntimeOptions& options = {});

}  // namespace proa
