#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "proa/testing/faults/open_calls.hpp"
#include "proa/testing/faults/periodic_injector.hpp"

namespace proa::testing {

/// Calls to Raft that come at a bad moment.
enum class UntimelyCall : std::uint8_t {
  none,                    ///< must be the first: 0 is the mildest choice on a tape
  transfer_to_lagging,     ///< of leadership, to the voter with the shortest log
  transfer_to_removed,     ///< to a server that is in no configuration
  transfer_to_nonvoter,    ///< to a member without a vote
  transfer_cut_off,        ///< to a voter whose link to or from the leader is cut
  snapshot,                ///< of any server
  snapshot_while_install,  ///< of the next server that installs a leader's snapshot
};
inline constexpr std::size_t kUntimelyCalls = 7;
const char* name_of(UntimelyCall call);

struct UntimelyCallOptions {
  std::array<std::uint64_t, kUntimelyCalls> weights = {};  ///< by UntimelyCall; 0: never
  Duration pause_max = std::chrono::seconds{5};            ///< between two calls
};

/// Each kind of call is on in about a third of all seeds; in about a third of them none is.
UntimelyCallOptions draw_untimely_calls(Choices& random);

struct UntimelyCallCounters {
  std::array<std::uint64_t, kUntimelyCalls> made = {};  ///< by UntimelyCall
  std::uint64_t succeeded = 0;
  std::uint64_t refused = 0;
};

/// Transfers leadership to servers that are not fit for it, and takes snapshots at any moment. Each
/// of these calls must be answered. Threads: one.
class UntimelyCalls final : public PeriodicInjector {
 public:
  UntimelyCalls(SimCluster& cluster, const UntimelyCallOptions& options, Choices choices);

  void server_installs(std::size_t server) override;
  void server_crashed(std::size_t server) override { open_.server_crashed(server); }
  std::size_t open_futures() const override { return open_.count(); }
  std::string describe_open_futures() const override { return open_.describe(); }
  const UntimelyCallCounters& counters() const { return counters_; }

 private:
  void inject(std::size_t fault, bool enabled) override;
  void make(UntimelyCall call);
  void transfer(UntimelyCall call, std::size_t leader);
  std::optional<ServerId> target(UntimelyCall call, std::size_t leader);
  std::optional<ServerId> last_of_the_voters(const ServerShadow& leads) const;
  void cut_off(std::size_t leader, std::size_t target);
  void snapshot(UntimelyCall call, std::size_t server);
  template <class T>
  void follow(UntimelyCall call, std::size_t at, Future<T> future);

  OpenCalls open_{cluster_};
  UntimelyCallCounters counters_;
  bool waits_for_install_ = false;
};

}  // namespace proa::testing
