#pragma once

#include <optional>
#include <set>

#include "proa/testing/faults/open_calls.hpp"
#include "proa/testing/harness/sim_cluster.hpp"

namespace proa::testing {

struct OperatorOptions {
  bool works = true;
  /// Gives a vote only to servers that hold a configuration. The others refuse to vote, unless
  /// Config::vote_before_configuration is set.
  bool is_careful = true;
  Duration pause_max = std::chrono::seconds{3};  ///< between two orders
  std::uint64_t regret_percent = 0;              ///< of removed servers are added again at once
};

struct OperatorCounters {
  std::uint64_t changes = 0;    ///< committed changes of the configuration
  std::uint64_t transfers = 0;  ///< successful transfers of leadership
  std::uint64_t refused = 0;
  std::uint64_t re_added = 0;  ///< removed servers that were added again under the same id
};

/// Adds, promotes, demotes and removes servers, including the leader, and transfers leadership, at
/// drawn times and sometimes with two orders at once. Leaves at least three voters. Threads: one.
class Operator {
 public:
  Operator(SimCluster& cluster, OperatorOptions options, Choices choices)
      : cluster_(cluster),
        options_(options),
        random_(std::move(choices)),
        regrets_(random_.apart("regrets")) {}

  void start();
  void stop() { stopped_ = true; }
  void server_crashed(std::size_t server) { open_.server_crashed(server); }
  std::size_t open_orders() const { return open_.count(); }
  std::string describe_open_orders() const { return open_.describe(); }
  const OperatorCounters& counters() const { return counters_; }

 private:
  void order_later();
  void order();
  void change(std::size_t at);
  void change_member(std::size_t at, const Server& server);
  void add(std::size_t at, const Server& server, bool as_voter, LogIndex based_on);
  void remove(std::size_t at, const ServerId& server, LogIndex based_on);
  std::optional<ServerId> lost_member(const Configuration& configuration) const;
  bool can_vote(const Server& server) const;
  void transfer(std::size_t at);
  void changed(std::size_t at, const ServerId& subject);
  void add_again(std::size_t at, const ServerId& removed);
  void ask(std::size_t at, const Change& change);
  std::size_t any_server() { return random_.below(cluster_.size()); }

  SimCluster& cluster_;
  OperatorOptions options_;
  Choices random_;
  Choices regrets_;
  OpenCalls open_{cluster_};
  std::set<ServerId> removed_;
  OperatorCounters counters_;
  bool stopped_ = false;
};

}  // namespace proa::testing
