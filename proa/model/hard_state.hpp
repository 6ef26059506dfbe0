#pragma once

#include <optional>

#include "proa/base/ids.hpp"

namespace proa {

/// The server that sends a request, from the header of the message. `address` is the text in the
/// configuration: hashicorp/raft compares addresses, not ids.
struct Sender {
  ServerId id = {};
  ServerAddress address = {};
  friend bool operator==(const Sender&, const Sender&) = default;
};
using Candidate = Sender;

/// Term, vote (paper Figure 2, persistent state) and cluster. Must be durable before a message that
/// depends on them is sent. Saved as one atomic record: a crash between two writes would pair the
/// new term with the old vote.
struct HardState {
  Term term = {};
  std::optional<Candidate> vote = {};  ///< the candidate that got this server's vote in `term`
  /// Set while the log lacks entries that damage has destroyed: the end that it must reach again
  /// before this server campaigns, or votes for a shorter log. The index may be kIndexUnknown.
  std::optional<LogPosition> repair_floor = {};
  /// The same for a last write that is incomplete, see LogSummary::torn_up_to.
  std::optional<LogPosition> torn_floor = {};
  /// The cluster that the data belongs to. Set once; 0: not known yet.
  ClusterId cluster = {};
  /// Set while a server that began with an empty log gets the entries of its cluster: an index that
  /// the cluster had committed by then. Before it the server must not campaign, because the
  /// configurations among its first entries are old.
  LogIndex catch_up_to = {};
  /// Set from a digest that differs from the majority's until a snapshot has replaced the state:
  /// the index of that digest.
  LogIndex diverged_at = {};

  bool voted_in(Term in) const { return term == in && vote.has_value(); }
  /// Compares the address, as hashicorp/raft's requestVote does.
  bool voted_for(const Candidate& candidate) const {
    return vote.has_value() && vote->address == candidate.address;
  }
  friend bool operator==(const HardState&, const HardState&) = default;
};

}  // namespace proa
