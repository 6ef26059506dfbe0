#pragma once

#include <cstddef>
#include <string>

#include "proa/base/time.hpp"

namespace proa::testing {

/// Injects faults of one kind at drawn times. The nemesis starts and stops it. It draws from its
/// own random stream, and schedules nothing while it is off.
class FaultInjector {
 public:
  virtual ~FaultInjector() = default;
  virtual void start() = 0;
  virtual void stop() = 0;  ///< undoes all its faults, and injects no more
  /// Undoes all its faults, and injects none before `until`. A time in the past ends a suspension.
  virtual void suspend_until(Instant until) = 0;
  virtual void server_installs(std::size_t /*server*/) {}
  virtual void server_crashed(std::size_t /*server*/) {}
  /// Calls to running servers that are not answered yet. Each must be.
  virtual std::size_t open_futures() const { return 0; }
  /// Names them for the message of a broken rule, as OpenCalls::describe does.
  virtual std::string describe_open_futures() const { return {}; }
};

}  // namespace proa::testing
