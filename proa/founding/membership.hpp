#pragma once

#include <cstdint>
#include <string>

#include "proa/model/configuration.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa::founding {

/// The calls of a ClusterBootstrap, in Proa's own protocol (proa/transport/calls/call_frames.hpp).
inline constexpr std::uint8_t kMembershipCall = 2;     ///< () -> Membership
inline constexpr std::uint8_t kBootstrapCall = 3;      ///< (Foundation) -> (): persist it
inline constexpr std::uint8_t kBootstrapDoneCall = 4;  ///< (Foundation) -> (): all have; start Raft

void write_configuration(const Configuration& configuration, CallWriter& into);
Configuration read_configuration(CallReader& from);

/// What the servers of a new cluster agree on.
struct Foundation {
  Configuration configuration = {};
  ClusterId cluster = {};  ///< 0: the one that follows from `configuration`
  friend bool operator==(const Foundation&, const Foundation&) = default;
};

SharedBytes encode(const Foundation& foundation);
Result<Foundation> decode_foundation(ByteView bytes);

/// Whether a server belongs to a cluster.
struct Membership {
  enum class Kind : std::uint8_t {
    fresh,          ///< it has no data and has found no cluster
    bootstrapping,  ///< it has persisted the first configuration of a new cluster
    member,         ///< it has a configuration and runs Raft, or is about to
    joining,        ///< it waits until an existing cluster has added it
  };
  Kind kind = Kind::fresh;
  ServerId id = {};
  std::string cluster = {};          ///< the list of servers it was started with
  Configuration configuration = {};  ///< of bootstrapping and member
  // Servers whose ids have no incarnation also send these two.
  ClusterId identity = {};   ///< of its cluster
  bool is_changing = false;  ///< `configuration` is not known to be committed
  std::uint64_t level = 1;   ///< ClusterBootstrapOptions::level
  friend bool operator==(const Membership&, const Membership&) = default;
};

SharedBytes encode(const Membership& membership);
Result<Membership> decode_membership(ByteView bytes);

}  // namespace proa::founding
