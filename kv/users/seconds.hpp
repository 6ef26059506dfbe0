#pragma once

#include "kv/unix_time.hpp"

namespace proa::kv {

/// For the age in ACL LOG, which is a floating-point number in RESP3.
constexpr double seconds_between(UnixTime earlier, UnixTime later) {
  return static_cast<double>(later.milliseconds - earlier.milliseconds) / 1000;
}

}  // namespace proa::kv
