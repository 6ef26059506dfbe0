#include <map>

#include "proa/core/limits.hpp"
#include "proa/core/test_support.hpp"

namespace proa::core::test {
namespace {

using namespace std::chrono_literals;

/// A leader of a, b and c whose no-op is committed.
struct DistantVoters : ::testing::Test {
  using Heartbeats = std::map<ServerId, Sent>;

  DistantVoters() {
    const std::vector<Sent> sent = elect(leader);
    leader.step(now, acknowledged(b, sent[0]));
    leader.step(now, acknowledged(c, sent[1]));
    for (const ServerId& peer : {b, c})  // ends the heartbeats of the election without a time
      answer_in_earlier_term(peer, {.term = {2}, .kind = SentKind::heartbeat});
    now = now + 200ms;
  }
  Heartbeats heartbeats() {
    Heartbeats all;
    for (const Send& send : leader.take_effects().send_now) {
      const auto& request = std::get<SendRequest>(send);
      all[request.to] = request.what;
      all[request.to].sent_at = now;
    }
    return all;
  }
  void answer(const ServerId& from, const Sent& what) {
    leader.step(now, replied(from, AppendEntriesReply{.term = what.term, .success = true}, what));
  }
  void answer_in_earlier_term(const ServerId& from, const Sent& what) {
    leader.step(now, replied(from, AppendEntriesReply{.term = {1}}, what));
  }
  /// The next heartbeats take these times. `to_b` is the shorter one.
  void measure(Duration to_b, Duration to_c) {
    leader.step(now, DeadlineReached{});
    const Heartbeats first = heartbeats();
    now = now + to_b;
    answer(b, first.at(b));
    now = now + (to_c - to_b);
    answer(c, first.at(c));
    leader.step(now, DeadlineReached{});
    EXPECT_TRUE(heartbeats().empty());
  }
  Heartbeats read_after(Duration time) {
    now = now + time;
    leader.step(now, ReadRequested{.id = {++reads}});
    return heartbeats();
  }

  Consensus leader = server({});
  Instant now = late();
  std::uint64_t reads = 0;
};

TEST_F(DistantVoters, HaveTheRoundTripOfTheNearestMajority) {
  EXPECT_EQ(leader.distant_round_trip(), Duration{});
  measure(8ms, 40ms);
  EXPECT_EQ(leader.distant_round_trip(), 8ms);
}

TEST_F(DistantVoters, DoNotCountWhileANearOneAnswers) {
  measure(500us, 40ms);
  EXPECT_EQ(leader.distant_round_trip(), Duration{});
  const Heartbeats first = read_after({});
  EXPECT_TRUE(read_after(6ms).empty());
  leader.step(now, RequestFailed{.to = b, .what = first.at(b)});
  EXPECT_EQ(leader.distant_round_trip(), 40ms);
}

// Thesis §6.4: a heartbeat confirms the reads from before it was sent, and no later one.
TEST_F(DistantVoters, GetAFurtherRoundAfterAnEighthOfTheirRoundTrip) {
  measure(8ms, 40ms);
  const Heartbeats first = read_after({});
  const Instant first_at = now;
  EXPECT_TRUE(read_after(900us).empty());
  ASSERT_EQ(leader.deadline(), first_at + 1ms);
  leader.step(now = leader.deadline(), DeadlineReached{});
  const Heartbeats second = heartbeats();
  ASSERT_EQ(second.size(), 1U);
  EXPECT_EQ(leader.deadline(), first_at + 5ms) << "for c";
  EXPECT_TRUE(read_after(1us).empty());

  answer(b, first.at(b));
  EXPECT_EQ(leader.take_effects().complete, (std::vector{Completion{.first = {1}, .index = {2}}}));
  answer(b, second.at(b));
  EXPECT_EQ(leader.take_effects().complete, (std::vector{Completion{.first = {2}, .index = {2}}}));
}

TEST_F(DistantVoters, GetNoFurtherRoundWithoutANewRead) {
  measure(8ms, 40ms);
  read_after({});
  leader.step(now = now + 7ms, DeadlineReached{});
  EXPECT_TRUE(heartbeats().empty());
}

TEST_F(DistantVoters, GetNoFurtherRoundsWhileTooManyAreUnanswered) {
  measure(8ms, 8ms);
  const Heartbeats first = read_after({});
  for (std::size_t round = 0; round < kReadRoundsPerTrip; ++round)
    EXPECT_EQ(read_after(1ms).size(), 2U);
  EXPECT_TRUE(read_after(1ms).empty());
  leader.step(now, RequestFailed{.to = c, .what = first.at(c)});
  EXPECT_EQ(heartbeats().size(), 1U);
  answer_in_earlier_term(b, first.at(b));
  EXPECT_EQ(heartbeats().size(), 1U);
}

TEST_F(DistantVoters, AreNotThoseWithinAMillisecond) {
  measure(900us, 900us);
  read_after({});
  EXPECT_TRUE(read_after(1ms).empty());
}

}  // namespace
}  // namespace proa::core::test
