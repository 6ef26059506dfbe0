#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::testing {

/// Calls to running servers that are not answered yet. Threads: one.
class OpenCalls {
 public:
  struct Call {
    std::size_t at = 0;     ///< the called server
    std::string what = {};  ///< for messages, such as "remove_server of s2"
  };

  explicit OpenCalls(SimCluster& cluster) : cluster_(cluster) {}

  /// Gives the result to `answered`, unless the called process has crashed by then.
  template <class T, class Answered>
  void follow(Call call, Future<T> future, Answered answered) {
    const std::uint64_t number = ++newest_;
    const std::size_t at = call.at;
    open_.emplace(number, Open{.call = std::move(call), .since = cluster_.scheduler().now()});
    std::move(future).then([this, number, at, process = cluster_.incarnation(at),
                            answered = std::move(answered)](const Result<T>& result) {
      if (!cluster_.runs(at, process)) return;
      open_.erase(number);
      answered(result);
    });
  }
  /// Calls the running server `at`, follows the call, and tells Invariants::changes of it.
  void change(std::size_t at, const Change& change,
              std::function<void(const Result<LogIndex>&)> answered);
  void server_crashed(std::size_t server);

  std::size_t count() const { return open_.size(); }
  /// A line for each call. Each begins with a line break.
  std::string describe() const;

 private:
  struct Open {
    Call call = {};
    Instant since = {};
  };

  SimCluster& cluster_;
  std::map<std::uint64_t, Open> open_;  ///< by the number of the call
  std::uint64_t newest_ = 0;
};

}  // namespace proa::testing
