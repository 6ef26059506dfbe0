#pragma once

#include "proa/testing/sim/choices.hpp"

namespace proa::testing {

/// Calls `run_slice`, which runs the simulation for a short time, while `goes_on` is true. The
/// number of slices is recorded, and a tape replays it instead of asking `goes_on`. False as soon
/// as `run_slice` returns false.
template <class GoesOn, class RunSlice>
bool run_fault_slices(Choices& choices, GoesOn goes_on, RunSlice run_slice) {
  choices.begin("slices under fire");
  const std::uint64_t slices_max = choices.settled_elsewhere();
  const bool by_rule = slices_max == UINT64_MAX;
  std::uint64_t slices = 0;
  while (by_rule ? goes_on() : slices < slices_max) {
    choices.amend(++slices);
    if (!run_slice()) return false;
  }
  return true;
}

}  // namespace proa::testing
