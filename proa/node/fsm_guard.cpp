#include "proa/node/detail/fsm_guard.hpp"

#include <string>

#include "proa/base/assert.hpp"

namespace proa {

void end_after_throw(Logger& logger, const char* function, const char* what) {
  const std::string text =
      std::string{"the state machine must not throw, but its "} + function + " threw: " + what;
  logger.log_now(LogLevel::error, "raft: the process ends: " + text);
  assert_failed(text.c_str(), __FILE__, __LINE__);
}

}  // namespace proa
