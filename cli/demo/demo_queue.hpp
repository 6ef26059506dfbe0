#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "cli/client/redis_client.hpp"
#include "proa/base/result.hpp"

namespace proa::cli {

/// A job queue. A producer adds numbered jobs. A worker takes each one with a script, which moves
/// it to a list of running jobs until the worker has reported it as done. Threads: one; the
/// producer and the worker have their own.
class DemoQueue {
 public:
  DemoQueue(const std::string& producer_address, const std::string& worker_address);
  ~DemoQueue() { stop(); }
  DemoQueue(const DemoQueue&) = delete;
  DemoQueue& operator=(const DemoQueue&) = delete;

  std::uint64_t done() const { return done_count_.load(); }
  void stop();  ///< waits for the last replies

  struct Counts {
    std::uint64_t acknowledged = 0;
    std::uint64_t done = 0;  ///< of the acknowledged jobs
    std::uint64_t doubled = 0;
  };
  /// Does the jobs that are left. Call it after stop(). Errors: peer_unreachable, protocol_error.
  /// @param loses_a_job  for a test: adds a job and deletes it
  Result<Counts> finish(bool loses_a_job);

 private:
  void add_job(RedisClient& client);
  void produce(const std::string& address);
  void work();
  /// False: the queue is empty.
  Result<bool> do_next_job(RedisClient& client);

  std::string worker_address_;
  std::atomic<bool> stopping_{false};
  std::atomic<std::uint64_t> done_count_{0};
  std::uint64_t added_ = 0;                     ///< of the producer's thread
  std::vector<std::string> acknowledged_ = {};  ///< of the producer's thread
  std::vector<std::string> done_ = {};          ///< of the worker's thread
  std::thread producer_ = {};
  std::thread worker_ = {};
};

}  // namespace proa::cli
