#include <algorithm>

#include "proa/driver/tests/driver_fixture_test.hpp"

namespace proa::driver {
namespace {

struct DriverWithoutCache : DriverOfAServer {
  DriverWithoutCache() : DriverOfAServer({.tail_cache_bytes_max = 0}) {}
};
struct DriverWithLargeCache : DriverOfAServer {
  DriverWithLargeCache() : DriverOfAServer({.tail_cache_bytes_max = SIZE_MAX}) {}
};

/// Commits one command after the other, with the replies of `b` only.
void commit_without_c(DriverOfAServer& leader, std::size_t commands, const std::string& command) {
  for (; commands > 0; --commands) {
    leader.propose(1, command);
    leader.settle();
    leader.accept_append("b");
    leader.settle();
  }
  leader.journal.take();
}

/// Two of them do not fit into a request, and six fit into a read of the log.
std::string large_command() { return std::string(600'000, 'x'); }

// Once the peer answers, it gets all later entries together.
TEST_F(DriverOfAServer, SendsFewSmallRequestsToAPeerThatDoesNotKeepUp) {
  become_leader();
  ScriptedPeer& to_c = *transport->peers["c"];
  to_c.window = SIZE_MAX;
  accept_append("c");
  settle();
  commit_without_c(*this, PeerLink::kAppendsMax + 3, "command");
  EXPECT_EQ(to_c.append.size(), PeerLink::kAppendsMax);
  accept_append("c");
  settle();
  EXPECT_EQ(word_for(to_c.append.back().request), "append11..13");
}

TEST_F(DriverWithoutCache, FillsTheWindowOfAPeerThatCatchesUpFromTheLog) {
  become_leader();
  commit_without_c(*this, 30, large_command());
  transport->peers["c"]->window = 20;
  accept_append("c");
  settle();
  EXPECT_EQ(transport->peers["c"]->append.size(), 20U);
}

// Otherwise a peer that has reached the cache would wait until the cache has evicted its entries.
TEST_F(DriverWithLargeCache, FillsTheWindowWithFullRequests) {
  become_leader();
  transport->peers["c"]->window = 10;
  accept_append("c");
  settle();
  commit_without_c(*this, 12, std::string(Config{}.append_bytes_max, 'x'));
  EXPECT_EQ(transport->peers["c"]->append.size(), 10U);
}

TEST_F(DriverWithoutCache, FillsTheWindowAgainAfterEachReply) {
  become_leader();
  commit_without_c(*this, 12, large_command());
  transport->peers["c"]->window = 8;
  accept_append("c");
  settle();
  journal.take();
  accept_append("c");
  ASSERT_TRUE(transport->peers["c"]->writable);
  runtime->loop().post([this] { transport->peers["c"]->writable(); });
  settle();
  EXPECT_EQ(journal.take(), "append11..11>c flush");
}

TEST_F(DriverWithLargeCache, GoesOnIfALaterSendFailsTheEarlierRequests) {
  become_leader();
  accept_append("c");
  settle();
  ScriptedPeer& to_c = *transport->peers["c"];
  to_c.window = 1;
  to_c.fails_when_full = true;
  propose(2, large_command());
  settle();
  ASSERT_TRUE(to_c.append.empty());
  run_until([&] { return !to_c.append.empty(); });
  EXPECT_EQ(word_for(to_c.append.front().request), "append3..3");
}

TEST_F(DriverWithLargeCache, ProbesWithOneRequest) {
  become_leader();
  commit_without_c(*this, 3, large_command());
  answer("c", Channel::append, fail(Errc::peer_unreachable, "broken"));
  const auto& to_c = transport->peers["c"]->append;
  run_until([&] { return !to_c.empty(); });
  settle();
  ASSERT_EQ(to_c.size(), 1U);
  EXPECT_EQ(word_for(to_c.front().request), "append2..3");
}

TEST_F(DriverWithoutCache, KeepsTheRestOfAReadThatTheWindowDoesNotTake) {
  become_leader();
  commit_without_c(*this, 3, large_command());
  transport->peers["c"]->window = 1;
  accept_append("c");
  settle();
  EXPECT_EQ(journal.take(), "read3..5 append3..3>c flush");
  transport->peers["c"]->window = 2;
  accept_append("c");
  settle();
  EXPECT_EQ(journal.take(), "append4..4>c append5..5>c flush");
}

TEST_F(DriverWithoutCache, ReadsEntriesFromTheLogThatTheCacheHasEvicted) {
  become_leader();
  propose();
  settle();
  accept_append("b");
  settle();
  journal.take();
  answer("c", Channel::append,
         AppendEntriesReply{.term = {2}, .last_log = {1}, .no_retry_backoff = true});
  settle();
  EXPECT_EQ(journal.take(), "read1..3 append1..3>c flush");
}

TEST_F(DriverWithoutCache, ReadsEntriesOnceThatWaitForTheWindow) {
  become_leader();
  transport->peers["c"]->window = 0;
  answer("c", Channel::append,
         AppendEntriesReply{.term = {2}, .last_log = {1}, .no_retry_backoff = true});
  settle();
  EXPECT_EQ(journal.take(), "read1..2");
  transport->peers["c"]->window = 1;
  runtime->loop().post([this] { transport->peers["c"]->writable(); });
  settle();
  EXPECT_EQ(journal.take(), "append1..2>c flush");
}

TEST_F(DriverWithoutCache, EncodesTheEntriesOfALogThatKeepsOnlyTheirFields) {
  become_leader();
  logs->keeps_fields_only = true;
  answer("c", Channel::append,
         AppendEntriesReply{.term = {2}, .last_log = {1}, .no_retry_backoff = true});
  settle();
  const Request& sent = transport->peers["c"]->append.back().request;
  EXPECT_FALSE(std::get<AppendEntriesRequest>(sent).entries.front().head.empty());
}

TEST_F(DriverWithoutCache, StopsWhenItsLogCannotBeRead) {
  become_leader();
  logs->read_fails = true;
  answer("c", Channel::append,
         AppendEntriesReply{.term = {2}, .last_log = {1}, .no_retry_backoff = true});
  settle();
  ASSERT_TRUE(listener->failure.has_value());
  EXPECT_EQ(listener->failure->detail, "the disk cannot be read");
}

TEST_F(DriverWithoutCache, SendsNoEntriesOnceItIsDeposedDuringARead) {
  become_leader();
  runtime->set_task_max(Lane::reader, std::chrono::milliseconds{60});
  propose();
  settle();
  answer("c", Channel::append,
         AppendEntriesReply{.term = {2}, .last_log = {1}, .no_retry_backoff = true});
  settle();
  ASSERT_NE(journal.take().find("read1"), std::string::npos);
  answer("b", Channel::append, AppendEntriesReply{.term = {9}});
  run_for(std::chrono::milliseconds{100});
  ASSERT_EQ(listener->view.role, core::Role::follower);
  EXPECT_EQ(journal.take(), "save");
}

// Entries are missing only if a snapshot covers them.
TEST_F(DriverWithoutCache, TakesASnapshotForAPeerWhenItsEntriesAreMissingFromTheLog) {
  become_leader();
  logs->readable_from = {2};
  answer("c", Channel::append,
         AppendEntriesReply{.term = {2}, .last_log = {1}, .no_retry_backoff = true});
  run_until([this] { return std::ranges::contains(journal.words, "view"); });
  EXPECT_FALSE(listener->failure.has_value());
}

TEST_F(DriverWithoutCache, TakesASnapshotForAPeerWhenAReadReturnsNoEntry) {
  become_leader();
  logs->reads_nothing = true;
  answer("c", Channel::append,
         AppendEntriesReply{.term = {2}, .last_log = {1}, .no_retry_backoff = true});
  run_until([this] { return std::ranges::contains(journal.words, "view"); });
  EXPECT_FALSE(listener->failure.has_value());
}

struct DriverWhoseAppendsFail : DriverOfAServer {
  /// Both peers answer heartbeats for eight seconds, and each append fails with this code.
  core::Role role_after(Errc code) {
    become_leader();
    for (int step = 0; step < 160 && listener->view.role == core::Role::leader; ++step) {
      for (const char* name : {"b", "c"}) {
        while (!transport->peers[name]->control.empty())
          answer_control(name);
        while (!transport->peers[name]->append.empty())
          answer(name, Channel::append, fail(code, "it fails"));
      }
      run_for(std::chrono::milliseconds{50});
    }
    return listener->view.role;
  }
  void answer_control(const char* name) {
    const Request& request = transport->peers[name]->control.front().request;
    const bool is_heartbeat = std::holds_alternative<AppendEntriesRequest>(request);
    answer(name, Channel::control,
           is_heartbeat ? Result<Reply>{AppendEntriesReply{.term = {2}, .success = true}}
                        : fail(Errc::peer_unreachable, "a vote is not needed any more"));
  }
};

TEST_F(DriverWhoseAppendsFail, StepsDownIfTheyDoNotArrive) {
  EXPECT_EQ(role_after(Errc::peer_unreachable), core::Role::follower);
}

TEST_F(DriverWhoseAppendsFail, LeadsOnIfThePeersRefuseThem) {
  EXPECT_EQ(role_after(Errc::io_error), core::Role::leader);
}

TEST_F(DriverOfAServer, SendsEntriesWhenTheWindowOfThePeerHasRoomAgain) {
  become_leader();
  transport->peers["b"]->window = 0;
  propose();
  settle();
  EXPECT_EQ(journal.take(), "write3..3");
  transport->peers["b"]->window = 1;
  runtime->loop().post([this] { transport->peers["b"]->writable(); });
  settle();
  EXPECT_EQ(journal.take(), "append3..3>b flush");
}

}  // namespace
}  // namespace proa::driver
