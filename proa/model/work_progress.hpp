#pragma once

#include <cstdint>
#include <string>

namespace proa {

/// How far a server is with work that may take minutes.
struct WorkProgress {
  enum class Kind : std::uint8_t {
    receive_snapshot,  ///< counts bytes
    restore_snapshot,  ///< counts the bytes that the state machine has read
    apply_log,         ///< `done` is the applied index, `total` the index to reach
  };
  Kind kind = {};
  std::uint64_t done = 0;
  std::uint64_t total = 0;
  friend bool operator==(const WorkProgress&, const WorkProgress&) = default;
};

std::string to_string(const WorkProgress& work);  ///< `restores a snapshot: 10 of 30 bytes`

}  // namespace proa
