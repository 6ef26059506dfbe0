#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "cli/client/redis_client.hpp"
#include "proa/base/random.hpp"
#include "tests/redis/client_history.hpp"
#include "tests/redis/requests.hpp"
#include "tests/torture/pipelined_counters.hpp"

namespace proa::torture {

Instant now();

/// The requests of the clients in a round, by result.
struct Tally {
  std::uint64_t acknowledged_writes = 0;
  std::uint64_t reads = 0;
  std::uint64_t refused = 0;  ///< with a reply that says not executed
  std::uint64_t unknown = 0;
  std::uint64_t pipelined_writes = 0;  ///< acknowledged ones; not part of the numbers above
};

/// Clients of every server that write, read and increment the keys of one round, and record the
/// replies. Threads: one for each client; the interface: one.
class Clients {
 public:
  /// With `pipelines`, each server has one more client; see PipelinedCounters.
  Clients(const std::vector<std::string>& addresses, std::string round, std::uint64_t seed,
          bool pipelines);
  ~Clients() { stop(); }
  Clients(const Clients&) = delete;
  Clients& operator=(const Clients&) = delete;

  void stop();  ///< returns when all clients have their last reply, or no longer wait for it
  /// Reads every key at a server that must answer, and records the replies. Empty, or what went
  /// wrong.
  std::optional<std::string> read_all(const std::string& address);
  std::optional<std::string> violation() const;  ///< after stop()
  Tally tally() const;                           ///< after stop()

 private:
  void run(const std::string& address, std::size_t number, std::uint64_t seed);
  void run_pipelines(const std::string& address, PipelinedCounters& counters);
  redis::Request draw(Random& random);
  redis::RequestResult send(cli::RedisClient& client, std::size_t number,
                            const redis::Request& request);

  std::string round_;
  std::atomic<bool> stopping_{false};
  std::atomic<std::uint64_t> values_{0};
  std::deque<PipelinedCounters> pipelined_ = {};
  std::mutex mutex_;  ///< guards the two below
  redis::ClientHistory history_ = {};
  Tally tally_ = {};
  std::vector<std::thread> threads_ = {};
};

}  // namespace proa::torture
