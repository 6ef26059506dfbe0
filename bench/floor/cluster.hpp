#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "bench/floor/log_file.hpp"
#include "bench/floor/system.hpp"

/// The bare write path: a leader and two followers on loopback, three processes with one event-loop
/// thread each. The leader sends a round to both followers, then writes and syncs it. The round is
/// committed after its own sync and one acknowledgement. A follower writes all received rounds with
/// one sync and acknowledges the last.
namespace proa::bench {

constexpr std::size_t kCommandBytes = 256;
constexpr std::size_t kFollowers = 2;

/// Precedes every message to a follower.
struct Header {
  enum class Kind : std::uint32_t { round, report, stop };
  Kind kind = Kind::round;
  std::uint32_t bytes = 0;  ///< after the header
  std::uint64_t round = 0;
};

/// From a follower: its last durable round, and in a report its resources.
struct Acknowledgement {
  std::uint64_t round = 0;
  std::uint64_t is_report = 0;
  Usage usage = {};
};

struct Load {
  std::vector<std::size_t> commands = {1, 16, 64, 256, 1024};  ///< in a round; one run each
  std::size_t command_bytes = kCommandBytes;
  std::size_t rounds = 2000;
  Nanoseconds at_least = {};  ///< more rounds follow until a run has lasted so long
  LogFile::Content log = LogFile::Content::zeros;
  bool encodes = false;   ///< rounds are requests, see requests.hpp
  bool is_paced = false;  ///< `commands` become due each second, and a round takes those that are
};

/// The results for one number of commands per round.
struct RoundResult {
  std::size_t commands = 0;
  std::size_t commits = 0;
  Spread round = {};              ///< if paced, the time of a command since it was due
  double commits_per_second = 0;  ///< upper bound: commands / p50
  double reached_per_second = 0;  ///< with the slow rounds
  double leader_switches = 0;     ///< voluntary, per round
  double follower_switches = 0;   ///< mean of the two
  double leader_syncs = 0;
  double follower_syncs = 0;
  double leader_cpu_us = 0;       ///< per round
  double cpu_us_per_command = 0;  ///< of the three processes
};

[[noreturn]] void run_follower(Fd leader, const std::string& path, const Load& load);

/// Starts the followers, measures, stops them. Passes the result of each run to `goes_on`.
void measure_rounds(const std::string& directory, const Load& load,
                    const std::function<bool(const RoundResult&)>& goes_on);

}  // namespace proa::bench
