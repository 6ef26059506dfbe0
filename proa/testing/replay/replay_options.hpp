#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace proa::testing {

/// The options of explore() that come from environment variables (cluster.hpp).
struct ReplayOptions {
  std::optional<std::uint64_t> seed = {};  ///< runs only this seed
  std::size_t shrink_attempts = 0;
  std::string tape = {};     ///< a file to play; empty: none
  bool trace = false;        ///< tells every message too
  std::string refusal = {};  ///< not empty: why a variable cannot be used
};
ReplayOptions replay_options();

/// The command that runs a seed or a tape again: the variable, then the command line of this
/// program.
std::string replay_command(std::uint64_t seed);
std::string replay_command(const std::string& tape);

}  // namespace proa::testing
