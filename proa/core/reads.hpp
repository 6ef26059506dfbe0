#pragma once

#include <algorithm>
#include <vector>

#include "proa/core/input.hpp"

namespace proa::core {

/// Reads that wait until a majority has confirmed this leader (thesis §6.4). Only replies to
/// requests that were sent after a read arrived confirm it. Reads are therefore numbered in rounds:
/// each request carries the newest round, and once a request has carried a round, later reads join
/// the next one. Threads: one at a time.
class Reads {
 public:
  struct Waiting {
    ProposalId id = {};
    LogIndex index = {};  ///< must be applied before the read is answered
    bool verify_only = false;
    ReadRound round = {};
  };

  void add(Waiting read) {
    read.round = unsent_round();
    waiting_.push_back(read);
  }

  /// Returns a round that no request has carried yet.
  ReadRound unsent_round() {
    if (newest_sent_ == newest_) ++newest_.value;
    return newest_;
  }

  /// Returns the newest round, for a request that is sent now.
  ReadRound round_to_send() {
    newest_sent_ = newest_;
    return newest_;
  }

  /// Removes and returns the reads up to round `confirmed`. Without an entry committed in its term
  /// (`has_committed`) a leader can only answer those with verify_only.
  std::vector<Waiting> take_confirmed(ReadRound confirmed, bool has_committed) {
    std::vector<Waiting> taken;
    if (waiting_.empty() || confirmed < waiting_.front().round) return taken;
    std::erase_if(waiting_, [&](const Waiting& read) {
      const bool is_done = read.round <= confirmed && (read.verify_only || has_committed);
      if (is_done) taken.push_back(read);
      return is_done;
    });
    return taken;
  }

  bool empty() const { return waiting_.empty(); }
  ReadRound newest() const { return newest_; }
  const std::vector<Waiting>& waiting() const { return waiting_; }

 private:
  std::vector<Waiting> waiting_ = {};  ///< oldest first; the driver's inbox limits their number
  ReadRound newest_ = {};
  ReadRound newest_sent_ = {};
};

}  // namespace proa::core
