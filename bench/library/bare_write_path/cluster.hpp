#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "bench/library/bare_write_path/log_file.hpp"
#include "bench/library/bare_write_path/system.hpp"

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

/// From a follower: its last durable round, and in a report its processor time.
struct Acknowledgement {
  std::uint64_t round = 0;
  std::uint64_t is_report = 0;
  Nanoseconds cpu_time = {};
};

struct Load {
  std::vector<std::size_t> clients = {1, 16, 256, 1024};  ///< commands in a round; one run each
  double seconds = 2;
  double warm_up = 0.5;
  bool is_paced = false;   ///< `clients` commands are due each second; a round takes the due ones
  bool is_direct = false;  ///< see LogFile
};

struct RunResult {
  std::size_t commits = 0;
  double commits_per_second = 0;
  double cpu_us_per_commit = 0;           ///< of the three processes
  std::vector<double> permilles_us = {};  ///< of a round; if paced, of a command since it was due
};

[[noreturn]] void run_follower(Fd leader, const std::string& path, const Load& load);

/// Starts the followers, measures, stops them. Passes the result of each run to `goes_on`.
void measure_runs(const std::string& directory, const Load& load,
                  const std::function<bool(const RunResult&)>& goes_on);

}  // namespace proa::bench
