#pragma once

#include <string>
#include <string_view>

#include "kv/commands/script_host.hpp"
#include "proa/base/result.hpp"

namespace proa::kv::scripts {

/// In this folder, the detail of an error is the reply to the client.
inline Failure error_reply(std::string text) { return fail(Errc::protocol_error, std::move(text)); }

/// The reply of a script that was ended, and whose writes were taken back.
std::string ended_because(std::string_view reason);
/// The same for a reason of the host. Empty for ScriptEnd::none.
std::string reply_to(ScriptEnd end);

}  // namespace proa::kv::scripts
