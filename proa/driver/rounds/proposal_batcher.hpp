#pragma once

#include <cstddef>
#include <deque>

#include "proa/base/ids.hpp"
#include "proa/base/time.hpp"
#include "proa/driver/rounds/majority_first.hpp"
#include "proa/driver/rounds/round_gathering.hpp"
#include "proa/driver/rounds/round_pausing.hpp"
#include "proa/driver/rounds/round_splitting.hpp"
#include "proa/driver/turn/round_sizes.hpp"

namespace proa::driver {

/// Decides when a leader takes waiting proposals from the inbox. One round is uncommitted, or two
/// with RoundSplitting; proposals that come meanwhile form the next round. With several callers,
/// the next round waits a short time for as many new proposals as the last had, because callers
/// often send again at once (RoundPausing). Without that pause, callers on other threads would fall
/// into two alternating half-size rounds. Between distant servers a round also waits for the
/// network, so further rounds begin meanwhile (RoundGathering). Threads: the loop.
class ProposalBatcher {
 public:
  static constexpr std::size_t kNoRound = SIZE_MAX;
  /// A pause lasts until the callers have sent, but at most half as long as a round.
  static constexpr Duration kPauseMax = std::chrono::milliseconds{2};
  /// So many rounds may begin in a round trip to distant servers.
  static constexpr std::size_t kRoundsPerTrip = 16;
  /// A round also lasts for a write, which is at most as long as the time between two rounds.
  static constexpr std::size_t kOpenRoundsMax = kRoundsPerTrip + 2;

  explicit ProposalBatcher(const RoundSizes& sizes) : sizes_(sizes) {}

  /// The number of waiting proposals that a round needs; kNoRound: none may begin.
  std::size_t proposals_min(Instant now) const;
  /// The number of proposals that a round takes at most.
  std::size_t proposals_max() const;
  /// Fewer proposals wait. Returns the time when proposals_min() falls to 1; never while a
  /// round is uncommitted.
  Instant pause();
  /// The next round may begin with any number of proposals.
  void cancel_pause();
  /// From this time on a round may begin beside the uncommitted ones, since the servers are
  /// distant.
  Instant next_overlap() const;

  /// So many proposals are in no round yet.
  void on_waiting(std::size_t proposals);
  void on_round(Instant now, std::size_t commands, LogIndex last, std::size_t bytes = 0);
  /// `waiting`: the proposals in the inbox.
  void on_committed(Instant now, LogIndex commit_index, std::size_t waiting = 0,
                    std::size_t waiting_bytes = 0);
  /// core::Consensus::distant_round_trip()
  void set_round_trip(Duration round_trip) { round_trip_ = round_trip; }
  void on_lost_leadership();
  bool splits() const { return splitting_.splits(); }
  bool sends_to_majority_first(Instant now) const { return majority_first_.is_used(now); }
  /// An uncommitted round has begun by next_overlap().
  bool overlaps() const;
  std::size_t open() const { return uncommitted_.size(); }

 private:
  struct Round {
    Instant began = {};
    std::size_t commands = 0;
    std::size_t bytes = 0;
    LogIndex last = {};
    bool overlaps = false;
  };
  bool may_overlap() const;
  bool pauses() const;
  std::size_t uncommitted_bytes() const;
  void begin_pause(Instant now, std::size_t expected);
  void end_pause(std::size_t commands);

  std::deque<Round> uncommitted_;
  RoundSizes sizes_;
  RoundSplitting splitting_{sizes_.split_commands};
  MajorityFirst majority_first_{sizes_};
  RoundPausing pausing_;
  RoundGathering gathering_;
  Duration round_time_ = {};  ///< moving average
  Duration last_round_time_ = Duration::max();
  Duration round_trip_ = {};
  std::size_t expected_ = 0;  ///< commands that the pause waits for; 0: there is no pause
  Instant pause_ends_ = Instant::never();
  bool paused_ = false;
};

}  // namespace proa::driver
