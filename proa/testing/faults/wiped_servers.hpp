#pragma once

#include <cstdint>
#include <optional>

#include "proa/testing/faults/open_calls.hpp"
#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::testing {

struct WipeOptions {
  bool works = false;
  Duration pause_max = std::chrono::seconds{5};  ///< between two faults
};

/// On in about half of all seeds.
WipeOptions draw_wipes(Choices& random);

struct WipeCounters {
  std::uint64_t removed = 0;  ///< members, for this fault
  std::uint64_t added = 0;    ///< wiped servers, under their old id
};

/// Removes a server from the cluster, deletes its data, and adds it again under the same id. It
/// then gets the whole log, from the first configuration on. The server is wiped only when no other
/// server counts on its vote any more. Threads: one.
class WipedServers final : public PeriodicInjector {
 public:
  WipedServers(SimCluster& cluster, const WipeOptions& options, Choices choices);

  void server_crashed(std::size_t server) override { open_.server_crashed(server); }
  std::size_t open_futures() const override { return open_.count(); }
  std::string describe_open_futures() const override { return open_.describe(); }
  const WipeCounters& counters() const { return counters_; }

 private:
  void inject(std::size_t fault, bool enabled) override;
  std::size_t subject(std::size_t drawn, const Configuration& configuration) const;
  bool may_remove(std::size_t leader, std::size_t server) const;
  bool is_forgotten(std::size_t server) const;
  void wipe(std::size_t server, Crash kind);
  void add(std::size_t leader, const Server& server);
  void ask(std::size_t at, const Change& change, std::uint64_t& succeeded);

  bool may_vote_at_once_;
  OpenCalls open_{cluster_};
  WipeCounters counters_;
};

}  // namespace proa::testing
