#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "proa/base/result.hpp"

namespace proa::kv::scripts {

/// In this folder, the detail of an error is the reply to the client.
inline Failure error_reply(std::string text) { return fail(Errc::protocol_error, std::move(text)); }

/// The reply of a script that a limit of the interpreter has ended; as ScriptHost::error_of.
inline std::string ended_because(std::string_view reason) {
  return "ERR the script has changed nothing: " + std::string{reason};
}

}  // namespace proa::kv::scripts
