// Goal: scripts work through every server, and one that loops only delays other clients. Method:
// three simulated servers, on which a script takes simulated time; see add_redis_service.

#include <deque>
#include <memory>
#include <tuple>

#include "kv/commands/test_support.hpp"
#include "kv/sha.hpp"
#include "tests/redis/redis_cluster_test.hpp"

namespace proa::redis {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

const std::string kIncrement = "return redis.call('INCR', 'n')";
const std::string kWritesAndLoops = "redis.call('INCR', 'n') while true do end";

std::string text_of(const std::optional<ClientReply>& reply) {
  if (!reply) return "no reply";
  if (reply->type == ReplyType::nil) return "nil";
  if (reply->type != ReplyType::array) return reply->text;
  std::string text;
  for (const ClientReply& element : reply->elements)
    text += (text.empty() ? "" : " ") + text_of(element);
  return "[" + text + "]";
}

struct ScriptsInCluster : RedisCluster {
  using Texts = std::vector<std::string>;
  struct Connection {
    SimClient client;
    Texts heard = {};
  };

  /// On a new connection, which also hears what comes after the replies.
  Connection& send(std::size_t server, const std::vector<kv::Words>& pipeline) {
    const std::string name = "other" + std::to_string(connections.size());
    Connection& one = *connections.emplace_back(new Connection{
        .client = {cluster.scheduler(), cluster.streams(), name, connections.size()}});
    std::vector<SimClient::Arguments> requests;
    requests.reserve(pipeline.size());
    for (const kv::Words& words : pipeline)
      requests.emplace_back(words.begin(), words.end());
    const auto note = [&one](const std::optional<ClientReply>& reply) {
      one.heard.push_back(text_of(reply));
    };
    one.client.ask_all(cluster.client_address(server), requests, 60s, note);
    one.client.listen(note);
    return one;
  }
  Texts replies(Connection& one) {
    while (one.client.busy() && cluster.step()) {
    }
    return std::exchange(one.heard, {});
  }
  Texts run(std::size_t server, const std::vector<kv::Words>& pipeline) {
    return replies(send(server, pipeline));
  }
  std::string eval(std::size_t server, const std::string& script) {
    return text_of(ask(server, {"EVAL", script, "0"}));
  }
  void set(const std::string& name, const std::string& value) {
    ASSERT_EQ(ask(leader(), {"CONFIG", "SET", name, value}), kOk);
  }
  Term term() const { return cluster.raft(leader())->status().term; }

  std::deque<std::unique_ptr<Connection>> connections = {};
};

TEST_F(ScriptsInCluster, RunThroughEveryServerAlsoInTransactions) {
  const std::string library =
      "#!lua name=l\nredis.register_function('f', function() " + kIncrement + " end)";
  ASSERT_THAT(run(follower(), {{"SCRIPT", "LOAD", kIncrement}, {"FUNCTION", "LOAD", library}}),
              ElementsAre(kv::sha1_of(kIncrement), "l"));
  for (std::size_t server = 0; server < cluster.size(); ++server) {
    EXPECT_THAT(run(server, {{"SET", "n", "0"},
                             {"EVALSHA", kv::sha1_of(kIncrement), "0"},
                             {"MULTI"},
                             {"FCALL", "f", "0"},
                             {"INCR", "n"},
                             {"EVAL", kIncrement, "0"},
                             {"EXEC"}}),
                ElementsAre("OK", "1", "OK", "QUEUED", "QUEUED", "QUEUED", "[2 3 4]"));
  }
}

TEST_F(ScriptsInCluster, ThatOnlyReadNeedNoEntry) {
  ASSERT_EQ(ask(follower(), {"SET", "k", "v"}), kOk);
  const LogIndex before = cluster.raft(leader())->status().last_log.index;
  for (std::size_t server = 0; server < cluster.size(); ++server)
    EXPECT_EQ(ask(server, {"EVAL_RO", "return redis.call('GET', 'k')", "0"}), bulk("v"));
  EXPECT_EQ(cluster.raft(leader())->status().last_log.index, before);
}

TEST_F(ScriptsInCluster, ThatTakeLongLeaveTheRestOfTheirPipelineForLaterEntries) {
  for (const std::size_t server : {leader(), follower()}) {
    const kv::Words loop{"EVAL", kWritesAndLoops, "0"};
    const auto ended = HasSubstr("busy-reply-threshold");
    EXPECT_THAT(run(server, {{"SET", "n", "1"},
                             loop,
                             {"INCR", "n"},
                             loop,
                             {"EVAL", kIncrement, "0"},
                             {"MULTI"},
                             loop,
                             {"INCR", "n"},
                             {"EXEC"},
                             {"GET", "n"}}),
                ElementsAre("OK", ended, "2", ended, "3", "OK", "QUEUED", "QUEUED",
                            ::testing::EndsWith(" 4]"), "4"));
  }
}

/// The command, whether a follower gets it, and the limit in milliseconds.
struct ScriptThatLoops : ScriptsInCluster,
                         ::testing::WithParamInterface<std::tuple<std::string, bool, int>> {};

TEST_P(ScriptThatLoops, GetsItsErrorAndOnlyDelaysOtherClients) {
  const auto& [command, is_at_follower, limit] = GetParam();
  if (limit != 2000) set("lua-time-limit", std::to_string(limit));
  const Term before = term();
  const Instant began = cluster.scheduler().now();
  ASSERT_THAT(run(leader(), {{"SET", "soon", "v", "PX", "20"}, {"RPUSH", "l", "a", "a", "a"}}),
              ElementsAre("OK", "3"));
  const std::string script = command == "EVAL" ? kWritesAndLoops : "while true do end";
  Connection& own = send(is_at_follower ? follower() : leader(), {{command, script, "0"}});
  ASSERT_TRUE(cluster.run_for(30ms));
  std::vector<std::pair<Connection*, std::string>> others;
  for (std::size_t server = 0; server < cluster.size(); ++server) {
    others.emplace_back(&send(server, {{"SET", "k", "v"}}), "OK");
    others.emplace_back(&send(server, {{"GET", "soon"}}), "nil");
    others.emplace_back(&send(server, {{"KEYS", "n"}}), "[]");
    others.emplace_back(&send(server, {{"BLPOP", "l", "0"}}), "[l a]");
    others.emplace_back(&send(server, {{"EVAL", "return 1", "0"}}), "1");
  }

  EXPECT_THAT(replies(own), ElementsAre(HasSubstr("busy-reply-threshold")));
  EXPECT_GT(cluster.scheduler().now() - began, std::chrono::milliseconds{limit});
  for (const auto& [other, expected] : others)
    EXPECT_THAT(replies(*other), ElementsAre(expected));
  EXPECT_EQ(term(), before);
}

INSTANTIATE_TEST_SUITE_P(Limits, ScriptThatLoops,
                         ::testing::Combine(::testing::Values("EVAL", "EVAL_RO"), ::testing::Bool(),
                                            ::testing::Values(2000, 15000)));

TEST_F(ScriptsInCluster, WhoseDraftHangsMakeTheLeaderHandOver) {
  const std::size_t hung = leader();
  cluster.runtime(hung)->block_lane_until(Lane::fsm, cluster.scheduler().now() + 1h);
  EXPECT_THAT(eval(follower(), kIncrement), StartsWith("TIMEOUT"));
  ASSERT_TRUE(cluster.run_for(3s));
  EXPECT_NE(leader(), hung);
  EXPECT_EQ(eval(leader(), "return 7"), "7");
}

TEST_F(ScriptsInCluster, HaveALimitThatEveryServerShows) {
  set("lua-time-limit", "5000");
  EXPECT_THAT(run(follower(), {{"CONFIG", "GET", "busy-reply-threshold", "lua-time-limit"}}),
              ElementsAre("[busy-reply-threshold 5000 lua-time-limit 5000]"));
}

TEST_F(ScriptsInCluster, ThatHaveEndedCannotBeKilled) {
  const auto not_busy = HasSubstr("NOTBUSY No scripts");
  for (std::size_t server = 0; server < cluster.size(); ++server) {
    EXPECT_THAT(run(server, {{"EVAL", "return 1", "0"},
                             {"SCRIPT", "KILL"},
                             {"FUNCTION", "KILL"},
                             {"MULTI"},
                             {"SCRIPT", "KILL"},
                             {"EXEC"}}),
                ElementsAre("1", not_busy, not_busy, "OK", "QUEUED", not_busy));
  }
}

TEST_F(ScriptsInCluster, WakeClientsAndCauseEventsOnAllServers) {
  set("notify-keyspace-events", "Kl");
  Connection& worker = send(follower(), {{"BRPOP", "jobs", "0"}});
  Connection& subscriber = send(other_follower(), {{"SUBSCRIBE", "__keyspace@0__:jobs"}});
  Connection& cache = send(follower(), {{"CLIENT", "ID"}, {"SUBSCRIBE", "__redis__:invalidate"}});
  ASSERT_THAT(run(follower(), {{"CLIENT", "TRACKING", "ON", "REDIRECT", replies(cache).at(0)},
                               {"EVAL_RO", "return redis.call('GET', KEYS[1])", "1", "n"}}),
              ElementsAre("OK", "nil"));
  replies(subscriber);

  set("lua-time-limit", "100");
  eval(leader(), "redis.call('LPUSH', 'jobs', 'undone')" + kWritesAndLoops);
  ASSERT_TRUE(cluster.run_for(1s));
  EXPECT_EQ(worker.heard.size() + subscriber.heard.size() + cache.heard.size(), 0U);

  EXPECT_EQ(eval(other_follower(), "redis.call('LPUSH', 'jobs', 'job')" + kIncrement), "1");
  ASSERT_TRUE(cluster.run_for(40ms));
  EXPECT_THAT(worker.heard, ElementsAre("[jobs job]"));
  EXPECT_THAT(subscriber.heard, ElementsAre("[message __keyspace@0__:jobs lpush]",
                                            "[message __keyspace@0__:jobs rpop]"));
  EXPECT_THAT(cache.heard, ElementsAre("[message __redis__:invalidate [n]]"));
}

TEST_F(ScriptsInCluster, ReachAndCountTheSubscribersOfAllRunningServers) {
  const std::string publish = "return redis.call('PUBLISH', 'news', 'hello')";
  const std::string count = "return redis.call('PUBSUB', 'NUMSUB', 'news')";
  for (std::size_t server = 0; server < cluster.size(); ++server)
    run(server, {{"SUBSCRIBE", "news"}});
  EXPECT_EQ(eval(follower(), publish), "3");
  EXPECT_EQ(eval(follower(), count), "[news 3]");
  EXPECT_THAT(ask(follower(), {"EVAL_RO", count, "0"})->text, HasSubstr("only the leader counts"));
  ASSERT_TRUE(cluster.run_for(40ms));
  for (const auto& subscriber : connections)
    EXPECT_THAT(subscriber->heard, ElementsAre("[message news hello]"));

  connections.at(leader())->client.disconnect();
  connections.at(other_follower())->client.disconnect();
  cluster.crash(follower(), Crash::power);
  ASSERT_TRUE(cluster.run_for(6s));
  EXPECT_EQ(eval(leader(), publish), "0");
}

TEST_F(ScriptsInCluster, MayOnlyDeleteWhileMemoryIsFull) {
  for (const std::size_t server : {leader(), follower()}) {
    EXPECT_EQ(eval(server, "return redis.call('SETRANGE', 'large', 1200000, 'x')"), "1200001");
    EXPECT_THAT(eval(server, kIncrement), StartsWith("OOM"));
    EXPECT_EQ(eval(server, "return redis.call('DEL', 'large')"), "1");
    EXPECT_EQ(eval(server, "return redis.call('SET', 'k', 'v')"), "OK");
  }
}

TEST_F(ScriptsInCluster, GetRoomByEviction) {
  set("maxmemory-policy", "allkeys-lru");
  for (int key = 0; key < 30; ++key) {
    ASSERT_EQ(
        eval(follower(), "return redis.call('SETRANGE', " + std::to_string(key) + ", 200000, 'x')"),
        "200001");
  }
  ASSERT_TRUE(cluster.run_for(1s));
  EXPECT_THAT(ask(leader(), {"DBSIZE"})->text, ::testing::AnyOf("4", "5"));
}

TEST(ScriptsAtLevel1, AreRefusedAndTheOtherCommandsRun) {
  testing::SimClusterOptions old{.seed = 1, .wire = testing::Wire::bytes};
  old.adjust_config = [](std::size_t, Config& config) { config.level = 1; };
  add_redis_service(old);
  old.config.level = 1;  // of the first configuration
  SimCluster cluster{old};
  cluster.bootstrap_and_start();
  ASSERT_TRUE(cluster.run_for(5s));
  SimClient client{cluster.scheduler(), cluster.streams(), "client", 1};
  for (const std::string_view command : {"EVAL", "EVAL_RO", "FCALL", "FCALL_RO"}) {
    for (std::size_t server = 0; server < cluster.size(); ++server) {
      std::vector<std::string> heard;
      client.ask_all(cluster.client_address(server),
                     {{command, "return 1", "0"}, {"EXISTS", "k"}, {"SCRIPT", "KILL"}}, 5s,
                     [&](const auto& reply) { heard.push_back(text_of(reply)); });
      ASSERT_TRUE(cluster.run_for(100ms));
      EXPECT_THAT(heard, ElementsAre(HasSubstr("needs level 2, and the cluster is at level 1"), "0",
                                     StartsWith("NOTBUSY")));
    }
  }
}

}  // namespace
}  // namespace proa::redis
