#pragma once

#include <cstddef>
#include <memory>

#include "proa/base/logger.hpp"
#include "proa/base/time.hpp"

namespace proa {

/// Options of make_runtime. The defaults suit a process with one node.
struct RuntimeOptions {
  std::shared_ptr<Logger> logger = {};  ///< nullptr: no log
  /// Threads for all lanes of this runtime, started when they are needed.
  std::size_t lane_threads_max = 8;
  /// A task of the loop or of a lane that takes longer is logged. Less than 1 ms counts as 1 ms.
  Duration stall_reported_after = std::chrono::seconds{1};
};

}  // namespace proa
