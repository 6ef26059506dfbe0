#include <map>
#include <set>

#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

using std::chrono_literals::operator""s;

/// What becomes of the entries for a peer.
enum class Way : std::uint8_t {
  works,
  fails,          ///< each append fails
  refused,        ///< the peer answers each with an error
  unread,         ///< the driver never sends them
  slow,           ///< one append is under way, and the next waits for it
  unstored,       ///< they arrive, the peer's disk hangs, and each append fails
  peer_is_absent  ///< heartbeats fail too
};

/// A leader of the term 2 whose no-op all voters have stored. It gets a command at late().
class Leading {
 public:
  explicit Leading(std::map<ServerId, Way> of_peers) : ways(std::move(of_peers)) {
    const std::vector<Sent> sent = elect(server);
    auto request = sent.begin();
    for (const auto& [peer, way] : ways)
      server.step(now, acknowledged(peer, *request++));
    take_and_persist(server, now);
    server.step(now, Proposed{.first = {7}});
  }

  /// Whether it still leads after that time.
  bool leads_after(Duration time) {
    for (const Instant end = now + time; now < end && server.leads(); now = now + 100ms) {
      answer_heartbeats();
      server.step(now, DeadlineReached{});
      last = take_and_persist(server, now);
      for (const SendEntries& send : last.entries_now)
        take(send);
    }
    return server.leads();
  }

  std::map<ServerId, Way> ways;
  Consensus server = test::server({.configuration = all_voters(), .pre_vote = false});
  Instant now = late();
  Effects last = {};

 private:
  Configuration all_voters() const {
    std::vector ids{a};
    for (const auto& [peer, way] : ways)
      ids.push_back(peer);
    return voters(ids);
  }
  void answer_heartbeats() {
    const Sent what{.term = {2}, .kind = SentKind::heartbeat};
    for (const auto& [peer, way] : ways) {
      const AppendEntriesReply reply{
          .term = {2}, .last_log = {way == Way::unstored ? 3U : 2U}, .success = true};
      server.step(now, way == Way::peer_is_absent ? Input{RequestFailed{.to = peer, .what = what}}
                                                  : replied(peer, reply, what));
    }
  }
  void take(const SendEntries& send) {
    const Way way = ways.at(send.to);
    if (way == Way::unread || (way == Way::slow && !sending_.insert(send.to).second)) return;
    const Sent sent = carry_out(server, send, now);
    if (way == Way::works) return server.step(now, acknowledged(send.to, sent));
    if (way == Way::slow) return;
    server.step(now, RequestFailed{.to = send.to, .what = sent, .is_refused = way == Way::refused});
  }

  std::set<ServerId> sending_ = {};
};

TEST(UnservedPeers, MakeALeaderStepDownIfTheyCanElectAnotherOne) {
  for (const Way way : {Way::fails, Way::unread}) {
    Leading leader{{{b, way}, {c, way}}};
    EXPECT_TRUE(leader.leads_after(4900ms));
    ASSERT_FALSE(leader.leads_after(1500ms));
    EXPECT_TRUE(leader.last.lost_leadership);
    ASSERT_EQ(leader.last.incidents.size(), 1U);
    EXPECT_THAT(leader.last.incidents[0].detail, testing::HasSubstr("gets no entries from it"));
    EXPECT_GE(leader.server.deadline() - leader.now, 3900ms) << "its longer log would win again";
  }
}

TEST(UnservedPeers, CountOnceTheMajorityNeedsThem) {
  Leading leader{{{b, Way::works}, {c, Way::works}, {d, Way::unread}, {e, Way::unread}}};
  EXPECT_TRUE(leader.leads_after(60s));
  leader.ways[c] = Way::peer_is_absent;
  EXPECT_FALSE(leader.leads_after(200ms));
}

// The leader can still serve reads.
TEST(UnservedPeers, DoNotCountIfTheyCannotElectAnotherLeader) {
  EXPECT_TRUE((Leading{{{b, Way::fails}, {c, Way::peer_is_absent}}}.leads_after(60s)));
}

TEST(UnservedPeers, AreNotThoseWithASlowLineAHungDiskOrARefusal) {
  for (const Way way : {Way::slow, Way::unstored, Way::refused})
    EXPECT_TRUE((Leading{{{b, way}, {c, way}}}.leads_after(60s)));
}

TEST(UnservedPeers, AreServedAgainAfterOneAppendOrARestart) {
  for (const Way between : {Way::works, Way::peer_is_absent}) {
    Leading leader{{{b, Way::fails}, {c, Way::works}}};
    ASSERT_TRUE(leader.leads_after(20s));
    leader.ways[b] = between;
    ASSERT_TRUE(leader.leads_after(2s));
    leader.server.step(leader.now, Proposed{.first = {8}});
    leader.ways = {{b, Way::slow}, {c, Way::fails}};
    EXPECT_TRUE(leader.leads_after(60s));
  }
}

TEST(UnservedPeers, AreNotThoseWhoseRequestFailedOnce) {
  Leading leader{{{b, Way::fails}, {c, Way::fails}}};
  ASSERT_TRUE(leader.leads_after(100ms));
  leader.ways = {{b, Way::slow}, {c, Way::slow}};
  EXPECT_TRUE(leader.leads_after(60s));
}

// Only the leader has the new state.
TEST(UnservedPeers, DoNotInterruptARestore) {
  Leading leader{{{b, Way::unread}, {c, Way::unread}}};
  leader.server.step(leader.now, RestoreRequested{.id = {8}, .snapshot_last = {100}});
  EXPECT_TRUE(leader.leads_after(60s));
  leader.server.step(leader.now, RestoreEnded{.id = {8}});
  EXPECT_TRUE(leader.leads_after(60s));
}

TEST(ALeaderThatRestores, StepsDownIfItsSnapshotDoesNotClose) {
  Leading leader{{{b, Way::works}, {c, Way::works}}};
  leader.server.step(leader.now, RestoreRequested{.id = {8}, .snapshot_last = {100}});
  EXPECT_TRUE(leader.leads_after(60s));
  leader.server.step(leader.now, RestoreClosing{.id = {8}});
  EXPECT_TRUE(leader.leads_after(29s));
  EXPECT_FALSE(leader.leads_after(2s));
  EXPECT_TRUE(leader.last.cannot_apply) << "the state machine waits for the close";
}

}  // namespace
}  // namespace proa::core::test
