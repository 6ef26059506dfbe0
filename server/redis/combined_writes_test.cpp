#include "server/redis/combined_writes.hpp"

#include <array>

#include "proa/base/random.hpp"
#include "server/redis/many_clients_test.hpp"

namespace proa::server {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

struct WritesOfAPipeline : ManyClients {
  void SetUp() override { start(1, {.open_writes_to_combine = 0}); }

  /// The number of commands in each entry that the replica gets.
  std::vector<std::size_t> entries_of(const std::string& pipeline) {
    answer_all();
    received(0).clear();
    send(0, pipeline);
    runtime.settle();
    std::vector<std::size_t> commands(replica->writes.size());
    std::ranges::transform(replica->writes, commands.begin(), FakeReplica::commands_of);
    return commands;
  }
  std::string replies_after(const Result<kv::Reply>& of_entry) {
    EXPECT_THAT(entries_of("INCR n\r\nINCR n\r\n"), ElementsAre(2));
    std::exchange(replica->writes, {}).at(0).done(of_entry);
    runtime.settle();
    return received(0);
  }
};

struct FewOpenWrites : WritesOfAPipeline {
  void SetUp() override { start(1); }
};

TEST_F(FewOpenWrites, HaveAnEntryEach) {
  std::vector<std::size_t> expected(64, 1);
  EXPECT_EQ(entries_of(repeated("INCR n\r\n", 64)), expected);
  expected.push_back(6);
  EXPECT_EQ(entries_of(repeated("INCR n\r\n", 70)), expected);
}

TEST_F(WritesOfAPipeline, ShareAnEntryUpToTheLimits) {
  const auto request = [](std::size_t bytes) {
    return "SET k " + std::string(bytes - 8, 'x') + "\r\n";
  };
  EXPECT_THAT(entries_of(request(10) + request(16'374)), ElementsAre(2));
  EXPECT_THAT(entries_of(repeated("INCR n\r\n", 40)), ElementsAre(16, 16, 8));
  for (const std::size_t bytes : {16'365U, 16'384U, 16'385U})
    EXPECT_THAT(entries_of(request(10) + request(10) + request(bytes) + request(20)),
                ElementsAre(2, 1, 1));
}

TEST_F(WritesOfAPipeline, CountAllRequestsOfATransactionOfGets) {
  const auto pipeline = [](std::size_t key_bytes) {
    return "INCR n\r\nMULTI\r\nGET " + std::string(key_bytes, 'k') + "\r\nEXEC\r\nINCR n\r\n";
  };
  EXPECT_THAT(entries_of(pipeline(1)), ElementsAre(1, 2));
  EXPECT_THAT(entries_of(pipeline(16'384)), ElementsAre(1, 1, 1));
}

TEST_F(WritesOfAPipeline, ShareAnEntryIfTheirRepliesAreShort) {
  EXPECT_THAT(entries_of("SET k 1\r\nSETEX k 9 1\r\nSETNX k 1\r\nDECRBY k 2\r\nAPPEND k 1\r\n"
                         "MSET a 1 b 2\r\nPEXPIRE k 9\r\nPERSIST k\r\nDEL a b\r\n"),
              ElementsAre(9));
  EXPECT_THAT(entries_of("DEL a\r\nEXISTS a b c\r\nSTRLEN k\r\nTTL k\r\nPTTL k\r\nDEL a\r\n"),
              ElementsAre(6));
}

TEST_F(WritesOfAPipeline, ShareAnEntryWithAtMostTwoValuesInItsReply) {
  for (const std::string other :
       {"GET k", "MGET k", "SET k 1 GET", "GETSET k 1", "GETDEL k", "GETEX k PERSIST"}) {
    EXPECT_THAT(entries_of(repeated("DEL a\r\n" + other + "\r\n", 5)), ElementsAre(5, 4, 1))
        << other;
  }
  EXPECT_THAT(entries_of("DEL a\r\nMGET a b\r\nDEL a\r\nGET a\r\nMGET a b\r\n"),
              ElementsAre(3, 1, 1));
}

TEST_F(WritesOfAPipeline, HaveAnEntryOfTheirOwnIfTheReplyOrTheWorkMayBeLarge) {
  for (const std::string other : {"MGET a b c", "KEYS *", "DUMP k", "LCS a b", "GETRANGE k 0 1",
                                  "SETRANGE k 1 1", "INCRBYFLOAT k 1", "FLUSHALL"}) {
    EXPECT_THAT(entries_of("DEL a\r\nDEL b\r\n" + other + "\r\nDEL c\r\nDEL d\r\n"),
                ElementsAre(2, 1, 2))
        << other;
  }
}

TEST_F(WritesOfAPipeline, AreNoTransactionIfTheyAreAlone) {
  ASSERT_THAT(entries_of("INCR n\r\nPING\r\nINCR n\r\n"), ElementsAre(1, 1));
  EXPECT_EQ(replica->writes.front().command,
            kv::encode_command(kv::AddCommand{.key = view_of("n"), .by = 1}));
}

TEST_F(WritesOfAPipeline, HaveAnEntryOfTheirOwnWhileThereIsNoLeader) {
  replies_after(refused(Errc::not_leader, "no leader"));
  EXPECT_THAT(entries_of("INCR n\r\nINCR n\r\n"), ElementsAre(1, 1));
  EXPECT_THAT(entries_of("INCR n\r\nINCR n\r\n"), ElementsAre(2));
}

TEST_F(WritesOfAPipeline, FailAloneInTheStore) {
  ASSERT_THAT(entries_of("SET k x\r\nINCR k\r\nINCR n\r\n"), ElementsAre(3));
  answer_all();
  EXPECT_EQ(received(0), "+OK\r\n-ERR value is not an integer or out of range\r\n:1\r\n");
}

TEST_F(WritesOfAPipeline, EachGetTheErrorOfTheirEntry) {
  EXPECT_EQ(replies_after(refused(Errc::busy, "full")),
            repeated("-TRYAGAIN not executed: full\r\n", 2));
  EXPECT_EQ(replies_after(kv::Reply{kv::Refusal{"TIMEOUT stopped"}}),
            repeated("-TIMEOUT stopped\r\n", 2));
}

TEST_F(WritesOfAPipeline, HaveAnUnknownOutcomeUnlikeTheReadsOfTheirEntry) {
  ASSERT_THAT(entries_of("INCR n\r\nGET n\r\nINCR n\r\n"), ElementsAre(3));
  const Error lost{.code = Errc::leadership_lost, .outcome = Outcome::unknown, .detail = "lost"};
  std::exchange(replica->writes, {}).at(0).done(fail(lost));
  runtime.settle();
  const std::string unknown =
      "-TIMEOUT outcome unknown: the write may or may not have happened: lost\r\n";
  EXPECT_EQ(received(0), unknown + "-TRYAGAIN not executed: lost\r\n" + unknown);
}

TEST_F(WritesOfAPipeline, HaveAnUnknownOutcomeIfTheReplyOfTheLeaderDoesNotFit) {
  for (const kv::Reply& reply : {kv::Reply{kv::Ok{}}, kv::Reply{kv::Replies{{kv::Ok{}}}}}) {
    EXPECT_EQ(replies_after(reply),
              repeated("-TIMEOUT outcome unknown: the write may or may not have happened: the "
                       "leader's reply does not fit the 2 writes of its entry\r\n",
                       2));
  }
}

struct ReadsBeforeAWrite : FewOpenWrites {
  void SetUp() override {
    FewOpenWrites::SetUp();
    entries_of("SET k 1\r\n");
  }
};

TEST_F(ReadsBeforeAWrite, GoThroughTheLogIfTheyAreFew) {
  EXPECT_THAT(entries_of("GET k\r\nTTL k\r\nINCR k\r\n"), ElementsAre(2, 1));
  answer_all();
  EXPECT_EQ(received(0), "$1\r\n1\r\n:-1\r\n:2\r\n");
  EXPECT_THAT(entries_of(repeated("GET k\r\n", 8) + "INCR k\r\n"), ElementsAre(2, 2, 2, 2, 1));
  EXPECT_THAT(replica->read_batches, IsEmpty());
  EXPECT_THAT(entries_of(repeated("GET k\r\n", 9) + "INCR k\r\n"), IsEmpty());
  EXPECT_THAT(replica->read_batches, ElementsAre(9));
}

TEST_F(ReadsBeforeAWrite, NeedNoEntryIfOneCannotBeCombined) {
  for (const std::string other : {"MGET a b c", "KEYS *", "TYPE k", "PING"})
    EXPECT_THAT(entries_of("GET k\r\n" + other + "\r\nINCR k\r\n"), IsEmpty()) << other;
  EXPECT_THAT(entries_of("GET k\r\nPING\r\nGET k\r\nINCR k\r\n"), IsEmpty());
}

TEST_F(ReadsBeforeAWrite, DoNotPassEarlierReads) {
  entries_of("GET k\r\n");
  send(0, "GET k\r\nINCR k\r\n");
  runtime.settle();
  EXPECT_THAT(replica->writes, IsEmpty());
  answer_all();
  EXPECT_EQ(received(0), "$1\r\n1\r\n$1\r\n1\r\n:2\r\n");
}

TEST_F(ReadsBeforeAWrite, NeedNoEntryWhileWritesFail) {
  std::exchange(replica->writes, {}).at(0).done(refused(Errc::busy, "the disk is full"));
  EXPECT_THAT(entries_of("GET k\r\nINCR k\r\n"), IsEmpty());
  EXPECT_THAT(entries_of("GET k\r\nINCR k\r\n"), ElementsAre(1, 1));
}

TEST_F(ReadsBeforeAWrite, NeedNoEntryIfTheClientReadsLargeValues) {
  entries_of("SETRANGE large 32768 x\r\n");
  EXPECT_THAT(entries_of("GET k\r\nINCR k\r\n"), ElementsAre(1, 1));
  entries_of("GET large\r\n");
  EXPECT_THAT(entries_of("GET k\r\nINCR k\r\n"), IsEmpty());
}

TEST_F(ReadsBeforeAWrite, MayBeATransactionOfGets) {
  EXPECT_THAT(entries_of("MULTI\r\nGET k\r\nEXEC\r\nINCR k\r\n"), ElementsAre(1, 1));
  answer_all();
  EXPECT_EQ(received(0), "+OK\r\n+QUEUED\r\n*1\r\n$1\r\n1\r\n:2\r\n");
}

std::vector<std::string> draw_requests(Random& random) {
  // clang-format off
  constexpr std::array kRequests = {
      "SET a 1", "SET b x", "SET a 2 NX", "SET b 3 XX", "SET a 4 IFEQ 1", "SET b 5 PXAT 1",
      "SETEX a 100 6", "SETNX b 7", "INCR a", "DECRBY b 2", "APPEND a 0", "MSET a 8 b 9",
      "MSETNX a 1 c 2", "DEL a", "DEL b c", "DELEX a IFEQ 1", "EXPIRE a 100", "EXPIRE b -1",
      "PERSIST a", "GET a", "TTL a", "GETDEL b", "RENAME a c", "INCRBY a x", "PING",
      "MGET b", "MGET a c", "EXISTS a b", "STRLEN a", "SET b 1 GET", "GETEX a EX 50",
      "CLIENT REPLY SKIP", "WATCH a", "MULTI\r\nINCR c\r\nEXEC"};
  // clang-format on
  std::vector<std::string> requests(random.between(1, 100));
  for (std::string& request : requests)
    request = std::string{kRequests[random.below(kRequests.size())]} + "\r\n";
  requests.emplace_back("MGET a b c\r\n");
  return requests;
}

TEST_F(WritesOfAPipeline, HaveTheRepliesOfRequestsThatAreSentOneByOne) {
  const auto replies_to = [this](const std::vector<std::string>& pieces) {
    entries_of("RESET\r\nFLUSHALL\r\n");
    answer_all();
    received(0).clear();
    for (const std::string& piece : pieces) {
      send(0, piece);
      answer_all();
    }
    return received(0);
  };
  Random random{1};
  for (int round = 0; round < 200; ++round) {
    const std::vector<std::string> requests = draw_requests(random);
    std::string pipeline;
    for (const std::string& request : requests)
      pipeline += request;
    ASSERT_EQ(replies_to({pipeline}), replies_to(requests)) << pipeline;
  }
  EXPECT_GT(replica->executed(), replica->index + 1000) << "few writes were combined";
}

}  // namespace
}  // namespace proa::server
