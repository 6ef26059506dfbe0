#include <gtest/gtest.h>

#include "proa/transport/net/net_fixture.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

/// `a` asks `b` for pre-votes. The test plays `b`, by hand: hashicorp/raft before 1.7.0, another
/// version, or a server that crashes.
struct PreVotesOfAPeer : hand::TwoServers {
  ~PreVotesOfAPeer() override { to_b.reset(); }  // completes open requests
  void ask() {
    Respond done = [this](Result<Reply> reply) { replies.push_back(std::move(reply)); };
    ASSERT_TRUE(to_b->send(Channel::control,
                           Request{RequestPreVoteRequest{.term = {5}, .candidate = hand::leader()}},
                           done));
    settle();
  }
  void answer_vote(std::uint64_t term) {
    ASSERT_GE(at_b.requests.size(), 2U);
    const std::size_t question = at_b.requests.size() - 2;
    EXPECT_EQ(at_b.requests[question], Request{RequestVoteRequest{.candidate = hand::leader()}});
    at_b.responds[question](Reply{RequestVoteReply{.term = {term}}});
    settle();
  }
  void close() {
    network.wires.back()->close(*runtime);
    settle();
  }
  bool counts_as_granted() const {
    const auto* reply =
        replies.back() ? std::get_if<RequestPreVoteReply>(&*replies.back()) : nullptr;
    return reply != nullptr && reply->granted;
  }

  std::vector<Result<Reply>> replies;
};

TEST_F(PreVotesOfAPeer, CountAsGrantedWhenItAnswersAVoteAndClosesTheConnectionOnThem) {
  ask();
  EXPECT_EQ(at_b.requests.size(), 1U);
  close();
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_FALSE(replies[0]);  // it may have crashed

  for (std::size_t campaign = 2; campaign < 5; ++campaign) {
    ask();
    answer_vote(4);
    EXPECT_EQ(replies.size(), campaign - 1);
    close();
    ASSERT_EQ(replies.size(), campaign);
    ASSERT_TRUE(replies.back());
    EXPECT_EQ(
        *replies.back(),
        (Reply{RequestPreVoteReply{.term = {4}, .granted = true, .header = {.server = {"b"}}}}));
  }
  EXPECT_TRUE(lines->contain("the control channel to b (b): has no pre-vote"));
}

// A proxy or a crashing server takes connections and closes them, but answers nothing.
TEST_F(PreVotesOfAPeer, AreNotGrantedByAPeerThatAnswersNothing) {
  for (std::size_t campaign = 1; campaign < 6; ++campaign) {
    ask();
    close();
    runtime->advance(5s);
    ASSERT_EQ(replies.size(), campaign);
    EXPECT_FALSE(replies.back());
  }
}

TEST_F(PreVotesOfAPeer, AreNotGrantedWhenTheNetworkBreaksAfterTheAnswer) {
  ask();
  close();
  ask();
  answer_vote(4);
  runtime->advance(5s);
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_FALSE(replies.back());
  ask();
  close();  // the answer on the connection before does not count
  ASSERT_EQ(replies.size(), 3U);
  EXPECT_FALSE(replies.back());
}

TEST_F(PreVotesOfAPeer, AreNotGrantedWhenTheAnswerCameBeforeTheyWereSent) {
  Respond done = [](const Result<Reply>&) {};
  to_b->send(Channel::control,
             Request{RequestVoteRequest{.term = {4}, .candidate = hand::leader()}}, done);
  settle();
  at_b.responds[0](Reply{RequestVoteReply{.term = {4}}});
  settle();
  ask();
  close();
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_FALSE(replies.back());
}

TEST_F(PreVotesOfAPeer, AreAskedForAloneOnceItHasAnsweredOne) {
  ask();
  close();
  ask();
  answer_vote(4);
  at_b.responds.back()(Reply{RequestPreVoteReply{.term = {5}}});
  settle();
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_TRUE(replies.back());
  EXPECT_FALSE(counts_as_granted());
  const std::size_t before = at_b.requests.size();
  ask();
  EXPECT_EQ(at_b.requests.size(), before + 1);
}

// The requests behind the pre-vote get no reply; the order of the callbacks stays.
TEST_F(PreVotesOfAPeer, FailTheRequestsBehindThem) {
  ask();
  close();
  ask();
  ask();
  at_b.responds[1](Reply{RequestVoteReply{.term = {4}}});
  settle();
  close();
  ASSERT_EQ(replies.size(), 3U);
  EXPECT_TRUE(replies[1]);
  EXPECT_FALSE(replies[2]);
}

}  // namespace
}  // namespace proa
