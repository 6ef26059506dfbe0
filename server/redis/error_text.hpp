#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "proa/base/error.hpp"

namespace proa::server {

inline constexpr const char* kSyntaxError = "ERR syntax error";
inline constexpr const char* kNotInTransaction = "ERR Command not allowed inside a transaction";
inline constexpr const char* kNeedsLogin = "NOAUTH Authentication required.";

/// For requests that the rights of their client no longer allow. The detail is the whole reply.
inline constexpr Errc kRightsHaveChanged = Errc::configuration_changed;

/// The beginning of what a client sent, for an error text.
inline constexpr std::size_t kShownBytesMax = 128;
inline std::string shown(std::string_view word) {
  return std::string{word.substr(0, kShownBytesMax)};
}

/// The error reply for a failed write. Clients decide by its first word. CLUSTERDOWN, TRYAGAIN and
/// MISCONF are for writes that were not executed, TIMEOUT for those that may have been.
std::string error_text_of_write(const Error& error);
/// The same for a read, which can always be repeated.
std::string error_text_of_read(const Error& error);
/// For an EXEC that is refused with this error.
std::string error_text_of_exec(std::string_view error_text);

/// Whether some client libraries repeat a command by themselves after this error.
bool asks_to_repeat(std::string_view error_text);
/// Replaces such an error of a pipeline's first command, if the pipeline must not be repeated.
std::string error_text_of_pipeline(std::string_view error_text);

}  // namespace proa::server
