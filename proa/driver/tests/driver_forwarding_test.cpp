#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

using namespace std::chrono_literals;

/// Keeps the last command until the test tells its place.
struct ScriptedLeader final : LeaderLink {
  void follow(const std::optional<Server>&) override {}
  void propose(const ForwardedCommand&, Duration, Fn<void(Result<LogPosition>)> done) override {
    placed = std::move(done);
  }
  void apply(const ForwardedCommand&, Fn<void(Result<Applied>)>) override { ADD_FAILURE(); }
  void read_index(Term, LogIndex, Duration, Fn<void(Result<LogIndex>)>) override { ADD_FAILURE(); }
  void change(const core::ChangeRequested& change, Fn<void(Result<LogIndex>)> done) override {
    changes +=
        (change.kind == core::ChangeKind::remove_server ? "-" : "+") + change.server.id.value;
    change_answers.push_back(std::move(done));
  }

  Fn<void(Result<LogPosition>)> placed;
  std::string changes;
  std::vector<Fn<void(Result<LogIndex>)>> change_answers;
};

struct DriverForwarding : DriverOfAServer {
  explicit DriverForwarding(
      const std::shared_ptr<ScriptedLeader>& link = std::make_shared<ScriptedLeader>())
      : DriverOfAServer({.leader_wait = 3s, .leader_link = link}), leader(link) {}
  void change(core::ChangeKind kind, const std::string& id) {
    Promise<LogIndex> promise{runtime};
    Future<LogIndex> future = promise.future();
    hand_over(ChangeCall{.change = {.kind = kind, .server = {.id = {id}, .address = {id}}},
                         .promise = std::move(promise)},
              std::move(future));
    settle();
  }
  std::shared_ptr<ScriptedLeader> leader;
};

// The new leader lacks the entry. Only its first commit tells that the command was not executed.
TEST_F(DriverForwarding, ANewLeaderStaysIdleWhileItsOwnForwardedCommandIsOverdue) {
  receive_append({{1}, {1}}, {}, {1});
  settle();
  propose();
  settle();
  runtime->loop().post([this] { leader->placed(LogPosition{{1}, {5}}); });
  run_until([this] { return transport->peers.contains("b"); });
  answer("b", Channel::control, RequestPreVoteReply{.term = {2}, .granted = true});
  settle();
  answer("b", Channel::control, RequestVoteReply{.term = {2}, .granted = true});

  const Instant until = scheduler.now() + 4s;
  const std::size_t turns_max = listener->turns + 1000;
  while (scheduler.now() < until && listener->turns < turns_max && scheduler.run_next()) {
    if (transport->peers["b"]->control.empty()) continue;
    answer("b", Channel::control, AppendEntriesReply{.term = {2}, .success = true});
  }
  ASSERT_LT(listener->turns, turns_max);
  EXPECT_EQ(answered(), "");
  accept_append("b");
  settle();
  EXPECT_EQ(answered(), "leadership_lost");
}

TEST_F(DriverForwarding, ACommandFailsIfItsPlaceComesAfterACommitOfTheNextTerm) {
  receive_append({{1}, {1}}, {}, {1});
  settle();
  propose();
  settle();
  become_leader();
  EXPECT_EQ(answered(), "");
  runtime->loop().post([this] { leader->placed(LogPosition{{1}, {5}}); });
  settle();
  EXPECT_EQ(answered(), "leadership_lost");
}

TEST_F(DriverForwarding, TheRefusalOfAnEarlierLeaderCausesNoPause) {
  receive_append({{1}, {1}}, {}, {1});
  settle();
  propose();
  settle();
  Fn<void(Result<LogPosition>)> refuse = std::exchange(leader->placed, {});
  runtime->loop().post([this] {
    transport->events->on_request(
        AppendEntriesRequest{
            .term = {3}, .leader = {.id = {"c"}, .address = {"c"}}, .heartbeat = true},
        [](const Result<Reply>&) {});
  });
  settle();
  const Instant refused_at = scheduler.now();
  runtime->loop().post([&] { refuse(refused(Errc::not_leader, "b has stepped down")); });
  run_until([this] { return static_cast<bool>(leader->placed); });
  EXPECT_LT(scheduler.now() - refused_at, kForwardPause);
}

/// `add_voter` of d is on its way to the leader b.
struct ForwardedChanges : DriverForwarding {
  ForwardedChanges() {
    receive_append({{1}, {1}}, {}, {1});
    settle();
    change(core::ChangeKind::add_voter, "d");
  }
  void answer_change(std::size_t which, const Result<LogIndex>& result) {
    runtime->loop().post([&] { leader->change_answers.at(which)(result); });
    const Instant until = scheduler.now() + 2 * kForwardPause;
    scheduler.at(until, 0, [] {});
    run_until([&] { return until <= scheduler.now(); });
  }
  const Result<LogIndex> not_leader = refused(Errc::not_leader, "b has stepped down");
};

TEST_F(ForwardedChanges, AreNotRepeatedAfterALaterOneOfTheSameServer) {
  change(core::ChangeKind::add_voter, "e");
  change(core::ChangeKind::remove_server, "d");
  answer_change(0, not_leader);
  answer_change(1, not_leader);
  EXPECT_EQ(leader->changes, "+d+e-d+e");
  answer_change(2, LogIndex{5});
  EXPECT_EQ(leader->changes, "+d+e-d+e");
  EXPECT_EQ(answered(), "configuration_changed");
}

TEST_F(ForwardedChanges, AreRepeatedInTheirOrderIfAllAreRefused) {
  change(core::ChangeKind::remove_server, "d");
  answer_change(1, not_leader);
  answer_change(0, not_leader);
  answer_change(2, not_leader);
  EXPECT_EQ(leader->changes, "+d-d-d+d-d");
  EXPECT_EQ(answered(), "");
}

TEST_F(ForwardedChanges, AreRepeatedIfALaterOneHadNoEffect) {
  change(core::ChangeKind::remove_server, "d");
  answer_change(0, not_leader);
  answer_change(1, refused(Errc::invalid_config, "no voter would be left"));
  EXPECT_EQ(leader->changes, "+d-d+d");
  EXPECT_EQ(answered(), "invalid_config");
}

// The leader is the same, also its term, but the connection is another one.
TEST_F(ForwardedChanges, WaitUntilAFormerLinkHasAnsweredOneOfTheSameServer) {
  run_until([this] { return transport->peers.contains("b"); });  // it asks for pre-votes
  receive_append({{1}, {1}}, {}, {1});
  settle();
  change(core::ChangeKind::remove_server, "d");
  change(core::ChangeKind::remove_server, "e");
  EXPECT_EQ(leader->changes, "+d-e");
  answer_change(0, not_leader);
  EXPECT_EQ(leader->changes, "+d-e+d-d");
}

TEST_F(ForwardedChanges, WaitForThatAnswerAlsoIfTheLeaderHasANewTerm) {
  receive_append({{1}, {1}}, {}, {3});
  settle();
  change(core::ChangeKind::remove_server, "d");
  EXPECT_EQ(leader->changes, "+d");
}

TEST_F(ForwardedChanges, WaitForThatAnswerAlsoOnANewLeader) {
  become_leader();
  change(core::ChangeKind::add_nonvoter, "d");
  EXPECT_FALSE(transport->peers.contains("d"));
  answer_change(0, LogIndex{1});
  EXPECT_TRUE(transport->peers.contains("d"));
}

// Otherwise a server of another cluster at the leader's address could answer its calls.
TEST_F(DriverForwarding, AServerWithoutAnIdentityCallsInTheClusterOfItsLeader) {
  for (const std::uint64_t term : {3U, 2U}) {
    runtime->loop().post([this, term] {
      transport->events->on_request(AppendEntriesRequest{.term = {term},
                                                         .leader = {.id = {"b"}, .address = {"b"}},
                                                         .heartbeat = true,
                                                         .header = {.cluster = ClusterId{term}}},
                                    [](const Result<Reply>&) {});
    });
    settle();
    EXPECT_EQ(driver->cluster(), ClusterId{3});
  }
}

}  // namespace
}  // namespace proa::driver
