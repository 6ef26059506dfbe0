#pragma once

#include <cstdint>

namespace proa::testing {

/// While it lives, a crash of this process prints the command that repeats the seed: after a failed
/// assertion, an uncaught exception or a bad access to memory. Then the earlier handler of the
/// signal runs. Threads: one at a time.
class SeedOnCrash {
 public:
  explicit SeedOnCrash(std::uint64_t seed);
  ~SeedOnCrash();
  SeedOnCrash(const SeedOnCrash&) = delete;
  SeedOnCrash& operator=(const SeedOnCrash&) = delete;
};

}  // namespace proa::testing
