#pragma once

#include <string_view>

namespace proa::kv {

/// MICROSECONDS RESP. It stands in an entry for a command with kScript; only drafts write it.
inline constexpr std::string_view kReplyCommand = "proa.reply";

}  // namespace proa::kv
