#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "kv/commands/command.hpp"
#include "proa/base/detail/ascii.hpp"

// For SLOWLOG and MONITOR, which show commands to other clients.

namespace proa::server {

inline bool is_secret(const kv::Command& row, kv::Args args, std::size_t at) {
  if (at == 0) return false;
  if (row.name == "auth") return true;
  if (row.name == "acl|setuser") return at > 1;
  if (row.name == "acl|dryrun") return at > 3;
  if (row.name == "hello") {
    return equal_ignoring_case(args[at - 1], "auth") ||
           (at > 1 && equal_ignoring_case(args[at - 2], "auth"));
  }
  if (row.name != "config|set" || at % 2 == 0) return false;
  const std::string name = to_lower(args[at - 1]);
  return name.contains("pass") || name.contains("auth");
}

/// Redis's text for a password, and for what is beyond `bytes_max`.
inline std::string shown_argument(const kv::Command& row, kv::Args args, std::size_t at,
                                  std::size_t bytes_max) {
  if (is_secret(row, args, at)) return "(redacted)";
  std::string text{args[at].substr(0, bytes_max)};
  if (text.size() == args[at].size()) return text;
  return text + "... (" + std::to_string(args[at].size() - bytes_max) + " more bytes)";
}

inline std::string more_arguments_text(std::size_t count) {
  return "... (" + std::to_string(count) + " more arguments)";
}

}  // namespace proa::server
