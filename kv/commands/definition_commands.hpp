#pragma once

#include <string_view>

namespace proa::kv {

// Commands that only servers send. KIND is the number of a Defined.
inline constexpr std::string_view kDefineCommand = "proa.define";      ///< KIND NAME TEXT
inline constexpr std::string_view kUndefineCommand = "proa.undefine";  ///< KIND [NAME], or all

}  // namespace proa::kv
