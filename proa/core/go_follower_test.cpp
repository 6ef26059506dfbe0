#include "proa/core/test_support.hpp"

// What a follower that runs hashicorp/raft needs of its leader.

namespace proa::core::test {
namespace {

/// A leader of term 2 with 100 entries of term 1 and a snapshot at 50. Its log begins at 41.
class GoFollower : public ::testing::Test {
 protected:
  GoFollower() {
    server_.take_effects();
    server_.step(t0, SnapshotTaken{meta(50, {1})});
    const std::vector<Sent> probes = elect(server_);
    sent_ = probes[0];
    server_.step(now_, acknowledged(c, probes[1]));
    take();
  }

  static Options options() {
    Options options = options_for({});
    options.trailing_logs = 60;
    return options;
  }
  static SnapshotMeta meta(std::uint64_t index, Term term) {
    return {.last = {.term = term, .index = {index}}, .configuration = {voters({a, b, c}), {1}}};
  }

  /// Carries out the effects; c acknowledges all. False: nothing went to b.
  bool take() {
    const Effects effects = take_and_persist(server_, now_);
    bool has_sent = false;
    for (const Incident& incident : effects.incidents)
      incidents_.push_back(incident.detail);
    for (const SendEntries& send : effects.entries_now) {
      const Sent sent = carry_out(server_, send, now_);
      if (send.to == c) server_.step(now_, acknowledged(c, sent));
      if (send.to != b) continue;
      sent_ = sent;
      has_sent = true;
      is_snapshot_ = false;
    }
    for (const SendSnapshot& send : effects.snapshots_now) {
      sent_ = {.term = {2}, .last = server_.view().snapshot.index, .generation = send.generation};
      end_min_ = send.end_min;
      has_sent = is_snapshot_ = true;
    }
    return has_sent;
  }
  /// Answers the last request. Returns the next: its previous index, or `snapshot`.
  std::string after(const Input& answer) {
    server_.step(now_, answer);
    for (int wait = 0; !take(); ++wait) {
      if (wait == 100) return "nothing";
      now_ = now_ + 50ms;
      server_.step(now_, acknowledged(c, {.term = {2}, .kind = SentKind::heartbeat}));
      server_.step(now_, DeadlineReached{});
    }
    return is_snapshot_ ? "snapshot" : to_string(sent_.prev.index);
  }
  std::string after_rejection(std::uint64_t last_log) {
    return after(rejected(b, sent_, last_log, header_));
  }
  /// Commits `count` entries with c and takes a snapshot of all.
  void go_on(std::uint32_t count) {
    server_.step(now_, Proposed{.first = {1}, .count = count});
    take();
    take();
    server_.step(now_, SnapshotTaken{meta(server_.view().commit_index.value, {2})});
  }

  Consensus server_{t0,
                    options(),
                    {.hard_state = {.term = {1}},
                     .log = {.log = entries_of(std::vector<std::uint64_t>(100, 1), {1},
                                               {{voters({a, b, c}), {1}}}),
                             .commit_hint = {50}}}};
  Instant now_ = late();
  MessageHeader header_ = {.server = b};
  Sent sent_ = {};  ///< the last request to b
  bool is_snapshot_ = false;
  LogIndex end_min_ = {};
  std::vector<std::string> incidents_ = {};
};

// A whole term back it would reject a compacted entry, and then get a snapshot before its state.
TEST_F(GoFollower, IsSearchedOneEntryAfterAnother) {
  EXPECT_EQ(after_rejection(100), "99");
  EXPECT_EQ(after_rejection(100), "98");
}

TEST_F(GoFollower, GetsShortProbes) {
  server_.step(now_, Proposed{.first = {1}, .count = 500});
  EXPECT_EQ(after_rejection(45), "45");
  EXPECT_EQ(sent_.last, LogIndex{45 + 64});
}

// It may have stored entries whose acknowledgement was lost.
TEST_F(GoFollower, GetsNoSnapshotBeforeItHasRejectedTheEndOfTheLog) {
  EXPECT_EQ(after_rejection(45), "45");
  go_on(20);
  EXPECT_EQ(after(RequestFailed{.to = b, .what = sent_}), "121");
  EXPECT_EQ(after_rejection(101), "101");
  EXPECT_EQ(after_rejection(45), "snapshot");
}

TEST_F(GoFollower, ThatHasCompactedAnAcknowledgedEntryIsSearchedFromItsEnd) {
  EXPECT_EQ(after_rejection(45), "45");
  sent_.last = {46};
  server_.step(now_, acknowledged(b, sent_));
  EXPECT_EQ(after(RequestFailed{.to = b, .what = sent_}), "46");
  EXPECT_EQ(after_rejection(90), "90");
}

TEST_F(GoFollower, GetsNoSnapshotUntilOneCanEndAfterItsLog) {
  for (std::uint64_t prev = 100; prev > 40; --prev)
    ASSERT_EQ(after_rejection(105), std::to_string(prev - 1));
  server_.step(now_, rejected(b, sent_, 105, header_));
  EXPECT_FALSE(take());
  go_on(5);
  EXPECT_TRUE(is_snapshot_);
  EXPECT_EQ(end_min_, LogIndex{106});
}

TEST_F(GoFollower, MakesALeaderWithoutCommandsCommitNoOpsPastItsLog) {
  for (std::uint64_t prev = 100; prev > 40; --prev)
    ASSERT_EQ(after_rejection(400), std::to_string(prev - 1));
  EXPECT_EQ(after_rejection(400), "snapshot");
  EXPECT_EQ(end_min_, LogIndex{401});
  EXPECT_EQ(server_.view().last_log.index, LogIndex{401});
  EXPECT_THAT(incidents_, testing::ElementsAre(testing::HasSubstr("ends after its log, at 400")));
}

TEST_F(GoFollower, WithALogFarAheadCausesNoNoOps) {
  for (std::uint64_t prev = 100; prev > 40; --prev)
    ASSERT_EQ(after_rejection(1'000'000'000), std::to_string(prev - 1));
  EXPECT_EQ(after_rejection(1'000'000'000), "nothing");
  EXPECT_EQ(server_.view().last_log.index, LogIndex{101});
}

TEST_F(GoFollower, WhoseStoreFailsHasLostNoEntries) {
  server_.step(now_, acknowledged(b, sent_));
  go_on(1);
  const AppendEntriesReply failed{.term = {2}, .last_log = {101}, .header = header_};
  EXPECT_EQ(after(replied(b, failed, sent_)), "101");
  EXPECT_EQ(server_.view().peers.at(0).match_index, LogIndex{101});
  EXPECT_TRUE(incidents_.empty());
}

// It has compacted all entries but a stale one, and the leader none.
TEST(AGoFollower, ThatRejectsTheFirstEntryGetsASnapshot) {
  Consensus server = test::server({.log = {1, 1, 1}, .commit_hint = {3}});
  Sent sent = elect(server)[0];
  Instant now = late();
  for (int answer = 0; answer < 10; ++answer) {
    server.step(now, rejected(b, sent, 2, {.server = b}));
    server.step(now = now + 20ms, DeadlineReached{});
    const Effects effects = server.take_effects();
    if (!effects.snapshots_now.empty()) {
      EXPECT_EQ(sent.prev.index, LogIndex{});
      return;
    }
    sent = carry_out(server, effects.entries_now.at(0), now);
  }
  ADD_FAILURE() << "the leader only searches its log";
}

// It may be a Proa server, and the leader may commit nothing without it.
TEST_F(GoFollower, WithoutHeaderDoesNotWaitForCommits) {
  header_ = {};
  for (std::uint64_t prev = 100; prev > 40; --prev)
    ASSERT_EQ(after_rejection(105), std::to_string(prev - 1));
  EXPECT_EQ(after_rejection(105), "snapshot");
  EXPECT_EQ(end_min_, LogIndex{40});
}

}  // namespace
}  // namespace proa::core::test
