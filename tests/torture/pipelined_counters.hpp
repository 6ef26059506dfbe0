#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/redis_client.hpp"
#include "tests/redis/client_history.hpp"

namespace proa::torture {

/// Pipelines of INCR and GET that are so long that a server combines their requests. The search for
/// a linearizable order would take too long for them. So no other client uses these keys, and each
/// reply is checked against the earlier ones. Threads: one at a time.
class PipelinedCounters {
 public:
  explicit PipelinedCounters(std::string name) : name_(std::move(name)) { add_counter(); }

  /// Sends one pipeline. False: a request of it has failed.
  bool send(cli::RedisClient& client);
  /// Reads every counter. False: the server does not answer.
  bool read_all(cli::RedisClient& client);

  std::uint64_t acknowledged() const { return acknowledged_; }
  const std::optional<std::string>& violation() const { return violation_; }  ///< the first

 private:
  struct Counter {
    std::string key = {};
    std::int64_t least = 0;  ///< a reply has shown this value
    std::int64_t most = 0;   ///< so many increments may have been executed
  };

  void add_counter();
  redis::RequestResult check(Counter& counter, bool increments,
                             const std::optional<resp::ClientReply>& reply);

  std::string name_;
  std::vector<Counter> counters_ = {};  ///< pipelines use the last
  std::uint64_t acknowledged_ = 0;
  std::optional<std::string> violation_ = {};
};

}  // namespace proa::torture
