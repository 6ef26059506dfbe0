#pragma once

#include <string>
#include <utility>

#include "proa/base/result.hpp"

namespace proa {

/// Returns `call()`. An exception, such as std::bad_alloc, passes on and also becomes the error of
/// `noted`, if that has none yet. A caller with a std::ostream or std::istream catches it and goes
/// on, and would otherwise leave out bytes without an error.
template <class F>
auto noting_exception(Result<void>& noted, const char* action, F&& call) {
  try {
    return std::forward<F>(call)();
  } catch (...) {
    if (!noted) throw;
    noted = fail(Errc::io_error, {});  // first, because the text needs memory
    noted.error().detail = std::string{"cannot "} + action +
                           ": an exception was thrown; check the free memory and the store";
    throw;
  }
}

}  // namespace proa
