#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "proa/base/result.hpp"

// For settings.cpp, and for the parsers that settings.hpp declares.

namespace proa::server {

inline Failure invalid(std::string detail) {
  return refused(Errc::invalid_config, std::move(detail));
}

inline std::string in_quotes(std::string_view text) { return "'" + std::string{text} + "'"; }

Result<std::string> parse_address(std::string_view value);

}  // namespace proa::server
