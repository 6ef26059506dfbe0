#include <map>

#include "proa/core/limits.hpp"
#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

using namespace std::chrono_literals;
using Peers = std::vector<ServerId>;

/// A leader whose no-op all servers have.
struct MajorityFirst : ::testing::Test {
  void lead(const Configuration& configuration = voters({a, b, c})) {
    leader.emplace(server({.configuration = configuration}));
    const std::vector<Sent> sent = elect(*leader);
    for (std::size_t at = 0; at < sent.size(); ++at)
      leader->step(now, acknowledged(configuration.servers[at + 1].id, sent[at]));
    leader->step(now, DeadlineReached{});
    send();
  }
  /// Returns the peers that get entries.
  Peers send() {
    const Effects effects = leader->take_effects();
    if (effects.write && has_quick_disk) leader->step(now, Persisted{effects.write->ticket});
    Peers peers;
    for (const SendEntries& entries : effects.entries_now) {
      last_sent[entries.to] = carry_out(*leader, entries, now);
      peers.push_back(entries.to);
    }
    return peers;
  }
  Peers round(bool majority_first = true) {
    now = now + 300us;
    leader->step(now, Proposed{.first = {++proposals}, .majority_first = majority_first});
    return send();
  }
  void acknowledge(const Peers& peers) {
    for (const ServerId& peer : peers)
      leader->step(now, acknowledged(peer, last_sent.at(peer)));
  }
  bool has_committed_all() const { return leader->commit_index() == leader->view().last_log.index; }

  std::optional<Consensus> leader;
  Instant now = late();
  std::uint64_t proposals = 0;
  std::map<ServerId, Sent> last_sent;
  bool has_quick_disk = true;
};

TEST_F(MajorityFirst, SendsSeveralRoundsTogetherToTheVoterThatWasSlower) {
  for (const auto& [quick, slow] : {std::pair{b, c}, std::pair{c, b}}) {
    lead();
    ASSERT_EQ(round(false), (Peers{b, c}));
    const LogIndex before = last_sent.at(slow).last;
    const Instant first_at = now + 300us;
    acknowledge({quick});
    for (int rounds = 0; rounds < 3; ++rounds) {
      ASSERT_EQ(round(), Peers{quick});
      acknowledge({quick});
      EXPECT_TRUE(has_committed_all());
    }
    EXPECT_TRUE(leader->holds_entries());

    ASSERT_EQ(leader->deadline(), first_at + kHoldMax);
    leader->step(now = leader->deadline(), DeadlineReached{});
    EXPECT_EQ(send(), Peers{slow});
    EXPECT_EQ(last_sent.at(slow).prev.index, before);
    EXPECT_EQ(last_sent.at(slow).last, before + 3);
    EXPECT_FALSE(leader->holds_entries());
  }
}

TEST_F(MajorityFirst, CommitsWithTheHeldVoterIfTheOtherOneIsSilent) {
  lead();
  ASSERT_EQ(round(), Peers{c});
  leader->step(now + (kHoldMax - 1us), DeadlineReached{});
  EXPECT_EQ(send(), Peers{});
  leader->step(now = now + kHoldMax, DeadlineReached{});
  ASSERT_EQ(send(), Peers{b});
  acknowledge({b});
  EXPECT_TRUE(has_committed_all());
  EXPECT_EQ(round(), Peers{b});
}

TEST_F(MajorityFirst, EndsWithARoundForAll) {
  lead();
  acknowledge(round());
  EXPECT_EQ(round(false), (Peers{b, c}));
}

TEST_F(MajorityFirst, EndsIfARoundBeginsBeforeTheLastOneIsAcknowledged) {
  lead();
  ASSERT_EQ(round(), Peers{c});
  EXPECT_EQ(round(), (Peers{b, c}));
}

TEST_F(MajorityFirst, DoesNotCountOnALeaderWhoseDiskLags) {
  lead();
  has_quick_disk = false;
  acknowledge(round(false));
  EXPECT_EQ(round(), (Peers{b, c}));
}

TEST_F(MajorityFirst, HoldsTwoOfFiveVoters) {
  lead(voters({a, b, c, d, e}));
  ASSERT_EQ(round(), (Peers{d, e}));
  acknowledge({d, e});
  EXPECT_TRUE(has_committed_all());
  EXPECT_EQ(round(), (Peers{d, e}));
}

TEST_F(MajorityFirst, NeitherHoldsNorCountsANonvoter) {
  lead({.servers = {voter(a), voter(b), voter(c), nonvoter(d)}});
  EXPECT_EQ(round(), (Peers{c, d}));
}

TEST_F(MajorityFirst, DoesNotHoldAVoterThatCatchesUp) {
  lead();
  now = now + 300us;
  leader->step(now, Proposed{.first = {++proposals}, .count = 10});
  const Effects effects = take_and_persist(*leader, now);
  leader->step(now, acknowledged(b, carry_out(*leader, effects.entries_now.at(0), now)));
  SendEntries part = effects.entries_now.at(1);
  part.entries.last = part.entries.first;
  carry_out(*leader, part, now);
  EXPECT_EQ(round(), (Peers{b, c}));
}

TEST_F(MajorityFirst, DoesNotHoldAVoterWhoseCallersWaitForCommits) {
  lead();
  ASSERT_EQ(round(), Peers{c});
  acknowledge({c});
  leader->step(now, CommitAwaited{.by = b, .index = leader->commit_index()});
  EXPECT_EQ(send(), Peers{b});
  EXPECT_EQ(round(), (Peers{b, c}));

  acknowledge({c});
  now = now + kCallersExpected;
  EXPECT_EQ(round(), Peers{c});
}

}  // namespace
}  // namespace proa::core::test
