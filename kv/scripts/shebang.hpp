#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "proa/base/result.hpp"

namespace proa::kv::scripts {

/// Of a script or a function.
struct ScriptFlags {
  /// In the order of their bits, which are stored. Only the first two have an effect.
  static constexpr std::array<std::string_view, 5> kNames = {
      "no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"};

  std::uint32_t bits = 0;
  bool are_declared = true;  ///< false: a script without a shebang

  bool no_writes() const { return (bits & 1U) != 0; }
  bool allows_oom() const { return (bits & 2U) != 0; }
  bool add(std::string_view name);  ///< false: there is no such flag
};

/// Of libraries and functions.
Result<void> check_name(std::string_view name);

/// From a first line such as `#!lua flags=no-writes`, which a script need not have.
Result<ScriptFlags> flags_of_script(std::string_view body);
/// From the first line, `#!lua name=locks`.
Result<std::string> name_of_library(std::string_view code);
/// The lines keep their numbers.
std::string_view without_shebang(std::string_view code);

}  // namespace proa::kv::scripts
