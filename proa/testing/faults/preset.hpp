#pragma once

#include <cstdint>

namespace proa::testing {

/// Which faults a run may have. The seed decides which of them happen, and how often.
enum class Preset : std::uint8_t {
  calm,           ///< none; only the order of events differs from seed to seed
  flaky_network,  ///< lost, late and repeated messages, cut links, partitions
  dying_disks,    ///< power cuts at any write, torn sectors, damage, errors, full and slow disks
  everything,     ///< both, and paused processes, membership changes and leadership transfers
};

}  // namespace proa::testing
