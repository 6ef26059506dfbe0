#pragma once

#include <string>

#include "proa/base/logger.hpp"

namespace proa::driver {

/// Every log line of a node begins with "raft: ".
inline void log(Logger& logger, LogLevel level, const std::string& text) {
  if (logger.enabled(level)) logger.log(level, "raft: " + text);
}

}  // namespace proa::driver
