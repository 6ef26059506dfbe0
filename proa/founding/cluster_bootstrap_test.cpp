#include "proa/founding/cluster_bootstrap.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/testing/sim/sim_streams.hpp"
#include "proa/transport/call_server.hpp"
#include "proa/transport/split_streams.hpp"

namespace proa::founding {
namespace {

using namespace std::chrono_literals;
using proa::testing::Scheduler;
using proa::testing::SimRuntime;
using proa::testing::SimStreams;
using ::testing::HasSubstr;

/// The state that a server keeps when its process ends.
struct Disk {
  std::uint64_t incarnation = 0;
  std::optional<Configuration> configuration = {};
  bool done = false;
  bool called = false;
  bool fails = false;
  std::uint64_t level = 1;  ///< of its program
};

struct DiskStore final : BootstrapStore {
  explicit DiskStore(Disk& on) : disk(on) {}
  Result<void> persist_pending(const Foundation& foundation) override {
    EXPECT_FALSE(disk.configuration.has_value());
    if (disk.fails) return fail(Errc::io_error, "EIO");
    disk.configuration = foundation.configuration;
    return {};
  }
  Result<void> persist_done() override {
    disk.done = true;
    return {};
  }
  Result<void> persist_called() override {
    disk.called = true;
    return {};
  }
  Disk& disk;
};

/// A server between its start and the start of Raft.
struct Process {
  std::shared_ptr<SimRuntime> runtime;
  std::unique_ptr<SplitStreams> port;
  std::unique_ptr<CallServer> server;
  std::shared_ptr<ClusterBootstrap> bootstrap;
  std::optional<Result<std::optional<Foundation>>> ended;
};

struct BootstrapOfThree : ::testing::Test {
  explicit BootstrapOfThree(std::uint64_t seed = 1) : scheduler(seed) {}
  ~BootstrapOfThree() override {
    while (!processes.empty())
      stop(std::string{processes.begin()->first});
  }

  void start(const std::string& name) {
    Disk& disk = disks[name];
    if (disk.incarnation == 0) disk.incarnation = ++incarnations;
    Process& process = processes[name];
    process.runtime =
        std::make_shared<SimRuntime>(scheduler, proa::testing::SimRuntimeOptions{}, ++seeds);
    const ServerAddress address = address_of(name);
    process.port =
        std::make_unique<SplitStreams>(process.runtime, streams.layer(process.runtime, address));
    CallOptions calls{.dial_limit = 500ms};
    calls.hello.id = id_of(name);
    process.server = std::make_unique<CallServer>(process.runtime, process.port->calls(), calls);
    ClusterBootstrapOptions options{.id = id_of(name),
                                    .name = name,
                                    .cluster = cluster,
                                    .level = disk.level,
                                    .was_called = disk.called,
                                    .joins = joins,
                                    .alone_wait = alone_wait(500ms),
                                    .call_limit = 1s};
    if (disk.configuration) options.pending = Foundation{.configuration = *disk.configuration};
    options.ask_to_join = [this, runtime = process.runtime](const ServerAddress& member,
                                                            CallPeer::Done done) {
      asked_to_join.push_back(member);
      runtime->loop().post(
          [done = std::move(done)]() mutable { done(refused(Errc::not_leader, "no leader")); });
      return Result<void>{};
    };
    process.bootstrap = std::make_shared<ClusterBootstrap>(
        process.runtime, process.server->port(), std::make_shared<DiskStore>(disk), options);
    Fn<void()> begin = [&] {
      ASSERT_TRUE(process.server->start());
      if (disk.done) return run_raft(*process.server, name);
      process.bootstrap->start([&process](Result<std::optional<Foundation>> result) {
        process.ended = std::move(result);
      });
    };
    process.runtime->run_on_loop(begin);
  }
  /// Answers as a member, which is all that other servers see of Raft here.
  void run_raft(CallServer& server, const std::string& name) {
    server.on(kMembershipCall,
              [this, name](const CallHello&, const SharedBytes&, CallRespond respond) {
                respond(encode(Membership{.kind = Membership::Kind::member,
                                          .id = id_of(name),
                                          .configuration = *disks[name].configuration,
                                          .is_changing = is_changing}));
              });
  }
  void stop(const std::string& name) {
    const auto found = processes.find(name);
    if (found == processes.end()) return;
    Fn<void()> end = [&] {
      found->second.bootstrap->stop();
      found->second.bootstrap.reset();
    };
    found->second.runtime->run_on_loop(end);
    found->second.server.reset();
    found->second.port.reset();
    found->second.runtime->kill();
    processes.erase(found);
  }
  void wipe(const std::string& name) {
    stop(name);
    disks.erase(name);
  }
  ServerAddress address_of(const std::string& name) const {
    return std::ranges::find(cluster, name, &ListedServer::name)->address;
  }
  ServerId id_of(const std::string& name) {
    return {has_incarnations ? name + "#" + std::to_string(disks[name].incarnation) : name};
  }
  void run_for(Duration time) {
    bool reached = false;
    scheduler.at(scheduler.now() + time, 1, [&reached] { reached = true; });
    while (!reached && scheduler.run_next()) {
    }
  }
  /// The server `from` sends a heartbeat or asks for a pre-vote, which `to` must refuse.
  void call(const std::string& to, const Sender& from, const ServerId& meant, bool leads = true) {
    const MessageHeader header{.cluster = callers_cluster, .server = meant};
    Request request = RequestPreVoteRequest{.candidate = from, .header = header};
    if (leads) request = AppendEntriesRequest{.leader = from, .heartbeat = true, .header = header};
    Fn<void()> send = [&] {
      processes[to].bootstrap->on_request(std::move(request),
                                          [](const Result<Reply>& reply) { EXPECT_FALSE(reply); });
    };
    processes[to].runtime->run_on_loop(send);
  }
  void found_all() {
    for (const ListedServer& listed : cluster)
      start(listed.name);
    run_for(5s);
    expect_one_cluster();
  }
  const std::string& waits_for(const std::string& name) {
    return processes[name].bootstrap->waits_for();
  }
  bool is_done(const std::string& name) { return disks[name].done; }
  void expect_one_cluster() {
    const Configuration configuration = disks["n1"].configuration.value();
    for (const ListedServer& listed : cluster) {
      EXPECT_TRUE(is_done(listed.name)) << listed.name;
      EXPECT_EQ(disks[listed.name].configuration, configuration) << listed.name;
      EXPECT_TRUE(configuration.has_vote(id_of(listed.name))) << listed.name;
    }
  }

  std::vector<ListedServer> cluster{{"n1", {"h1:1"}}, {"n2", {"h2:1"}}, {"n3", {"h3:1"}}};
  Scheduler scheduler;
  SimStreams streams{scheduler, {}, scheduler.random().next()};
  std::map<std::string, Disk> disks = {};
  std::map<std::string, Process> processes = {};
  bool has_incarnations = true;
  bool joins = false;
  bool is_changing = false;
  std::optional<ClusterId> callers_cluster = ClusterId{1};
  std::vector<ServerAddress> asked_to_join = {};
  std::uint64_t incarnations = 0;
  std::uint64_t seeds = 0;
};

TEST_F(BootstrapOfThree, BeginsAtTheLowestLevelOfItsServers) {
  for (const std::uint64_t level : {1U, 2U}) {
    for (const char* const name : {"n1", "n2", "n3"}) {
      wipe(name);
      disks[name].level = 3;
    }
    disks["n2"].level = level;
    found_all();
    EXPECT_EQ(disks["n3"].configuration->level, level);
  }
}

TEST_F(BootstrapOfThree, WaitsForTheLastServerAndGivesAllTheSameConfiguration) {
  start("n1");
  start("n2");
  run_for(5s);
  EXPECT_FALSE(processes["n1"].ended);
  EXPECT_FALSE(disks["n1"].configuration);
  EXPECT_NE(processes["n1"].bootstrap->waits_for().find("n3 (h3:1:"), std::string::npos);
  start("n3");
  run_for(5s);
  expect_one_cluster();
}

TEST_F(BootstrapOfThree, EndsAtAServerWhoseDiskFailsAndGoesOnAfterItsRestart) {
  disks["n2"].fails = true;
  for (const ListedServer& listed : cluster)
    start(listed.name);
  run_for(5s);
  EXPECT_EQ(processes["n2"].ended.value().error().detail, "EIO");
  stop("n2");
  disks["n2"].fails = false;
  start("n2");
  run_for(5s);
  expect_one_cluster();
}

TEST_F(BootstrapOfThree, ASingleServerBootstrapsItselfIfNoClusterCallsIt) {
  cluster = {{"n1", {"h1:1"}}};
  start("n1");
  run_for(1s);
  EXPECT_FALSE(is_done("n1"));
  call("n1", {.id = {"n2#7"}, .address = {"h2:1"}}, {"n3#8"});  // a wrong address
  run_for(1s);
  EXPECT_TRUE(is_done("n1"));
}

TEST_F(BootstrapOfThree, ASingleServerThatAClusterHasCalledNeverBootstraps) {
  found_all();
  const ServerId lost = id_of("n1");
  wipe("n1");
  cluster.resize(1);
  start("n1");
  run_for(1s);
  call("n1", {.id = id_of("n2"), .address = {"h2:1"}}, lost, /*leads=*/false);
  run_for(5s);
  EXPECT_THAT(waits_for("n1"), HasSubstr("proa member remove " + lost.value));
  for (const std::string name : {"n1", "n2", "n3"})
    stop(name);
  start("n1");
  run_for(5s);
  EXPECT_THAT(waits_for("n1"), HasSubstr("the cluster that has called n1"));
  EXPECT_FALSE(disks["n1"].configuration);
}

TEST_F(BootstrapOfThree, AnIdWithoutAnIncarnationJoinsOnlyAsACommittedNonvoterOfTheLeader) {
  has_incarnations = false;
  found_all();
  const Sender leader{.id = {"n2"}, .address = {"h2:1"}};
  stop("n2");
  start("n2");
  for (const bool is_told_to_join : {false, true}) {
    joins = is_told_to_join;
    Suffrage& suffrage = disks["n2"].configuration->servers[0].suffrage;
    const auto takes_part = [&](bool leads) {
      wipe("n1");
      start("n1");
      call("n1", leader, {"n1"}, leads);
      run_for(5s);
      return processes["n1"].ended.has_value();
    };
    suffrage = Suffrage::voter;
    EXPECT_FALSE(takes_part(true));
    EXPECT_THAT(waits_for("n1"), HasSubstr("call remove_server and then add_voter"));
    suffrage = Suffrage::nonvoter;
    EXPECT_FALSE(takes_part(false));
    is_changing = true;
    EXPECT_FALSE(takes_part(true));
    is_changing = false;
    EXPECT_TRUE(takes_part(true));
  }
}

TEST_F(BootstrapOfThree, OnlyAServerThatJoinsFollowsALeaderThatTakesNoCalls) {
  has_incarnations = false;
  disks["n2"].done = true;
  disks["n2"].configuration.emplace();
  start("n2");
  processes["n2"].server->on(kMembershipCall,
                             [](const CallHello&, const SharedBytes&, CallRespond respond) {
                               respond(refused(Errc::unsupported_protocol, "unknown"));
                             });
  cluster.resize(1);
  for (const bool is_told_to_join : {false, true}) {
    joins = is_told_to_join;
    start("n1");
    for (int request = 0; request < 2; ++request) {
      EXPECT_FALSE(processes["n1"].ended);  // the leader may have crashed after one request
      call("n1", {.id = {"n2"}, .address = {"h2:1"}}, {});
      run_for(5s);
    }
    EXPECT_EQ(processes["n1"].ended.has_value(), joins);
    EXPECT_EQ(waits_for("n1").contains("start it with --join"), !joins);
    stop("n1");
  }
}

TEST_F(BootstrapOfThree, AServerThatJoinsFollowsALeaderOfHashicorpRaftAtOnce) {
  has_incarnations = false;
  joins = true;
  callers_cluster.reset();
  start("n1");
  call("n1", {.id = {"n2"}, .address = {"h2:1"}}, {});
  run_for(10ms);
  EXPECT_TRUE(processes["n1"].ended);
}

TEST_F(BootstrapOfThree, WaitsWhileAServerWasStartedWithAnotherList) {
  start("n1");
  start("n2");
  cluster.pop_back();
  cluster.push_back({"n3", {"h3:9"}});
  cluster[2].address = {"h3:1"};
  cluster.push_back({"n4", {"h4:1"}});
  start("n3");
  run_for(5s);
  EXPECT_FALSE(processes["n1"].ended);
  EXPECT_NE(processes["n1"].bootstrap->waits_for().find("was started with"), std::string::npos);
}

TEST_F(BootstrapOfThree, AServerThatLostItsDiskWaitsUntilItIsAdded) {
  found_all();
  const ServerId lost = id_of("n1");
  wipe("n1");
  start("n1");
  run_for(5s);
  EXPECT_FALSE(processes["n1"].ended);
  EXPECT_FALSE(disks["n1"].configuration);
  EXPECT_NE(processes["n1"].bootstrap->waits_for().find("proa member remove " + lost.value),
            std::string::npos);
  for (const std::string name : {"n2", "n3"}) {
    disks[name].configuration->servers[0].id = id_of("n1");
    stop(name);
    start(name);
  }
  run_for(5s);
  ASSERT_TRUE(processes["n1"].ended && *processes["n1"].ended);
  EXPECT_FALSE(**processes["n1"].ended);
}

// A member may know no leader.
TEST_F(BootstrapOfThree, AServerWithANewNameAsksEachMemberInTurnToAddIt) {
  found_all();
  cluster.push_back({"n4", {"h4:1"}});
  start("n4");
  run_for(5s);
  for (const char* member : {"h1:1", "h2:1", "h3:1"})
    EXPECT_THAT(asked_to_join, ::testing::Contains(ServerAddress{member}));
  stop("n2");
  disks["n2"].configuration->servers.push_back({.id = id_of("n4"), .address = {"h4:1"}});
  start("n2");
  run_for(5s);
  ASSERT_TRUE(processes["n4"].ended && *processes["n4"].ended);
  EXPECT_FALSE(**processes["n4"].ended);
}

// A wrong address in the list leads to a member of another cluster, here with the usual names.
TEST_F(BootstrapOfThree, AServerDoesNotJoinAClusterThatItsListDoesNotDescribe) {
  found_all();
  const std::vector<std::vector<ListedServer>> lists = {
      {{"t1", {"t1:1"}}, {"t2", {"h2:1"}}},                    // another name
      {{"n1", {"t1:1"}}, {"n2", {"h2:1"}}, {"t1", {"t3:1"}}},  // another address
  };
  for (const std::vector<ListedServer>& list : lists) {
    const std::vector<ListedServer> right = std::exchange(cluster, list);
    start("t1");
    run_for(5s);
    EXPECT_FALSE(processes["t1"].ended);
    EXPECT_TRUE(asked_to_join.empty());
    EXPECT_NE(processes["t1"].bootstrap->waits_for().find("Correct the list of --cluster"),
              std::string::npos);
    stop("t1");
    cluster = right;
  }
}

TEST_F(BootstrapOfThree, DoesNotFinishIfAServerLosesItsDiskMeanwhile) {
  for (const ListedServer& listed : cluster)
    start(listed.name);
  while (!disks["n2"].configuration && scheduler.run_next()) {
  }
  wipe("n3");
  start("n3");
  run_for(5s);
  EXPECT_FALSE(is_done("n1") || is_done("n2") || is_done("n3"));
  EXPECT_NE(processes["n1"].bootstrap->waits_for().find("lost its data"), std::string::npos);
}

// Goal: servers may crash at any time during the bootstrap. All end in one cluster with one
// configuration, and Raft runs on none before all have persisted it. Method: stop and restart
// random servers over a network that breaks connections, then let them run undisturbed.
TEST(BootstrapSim, EndsInOneClusterWhicheverServersCrash) {
  std::size_t interrupted = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    struct Run : BootstrapOfThree {
      using BootstrapOfThree::BootstrapOfThree;
      void TestBody() override {}
    } run{seed};
    auto& random = run.scheduler.random();
    run.streams.options().reset_permille = 50;
    for (const ListedServer& listed : run.cluster)
      run.start(listed.name);
    for (int step = 0; step < 30; ++step) {
      run.run_for(Duration{static_cast<std::int64_t>(random.below(3'000'000))});
      const bool any_is_done = run.is_done("n1") || run.is_done("n2") || run.is_done("n3");
      for (const ListedServer& listed : run.cluster)
        EXPECT_TRUE(!any_is_done || run.disks[listed.name].configuration) << listed.name;
      const std::string& name = run.cluster[random.below(3)].name;
      if (!random.percent(30)) continue;
      interrupted += run.disks[name].configuration && !run.disks[name].done ? 1U : 0U;
      run.stop(name);
      run.start(name);
    }
    run.streams.options().reset_permille = 0;
    run.run_for(20s);
    for (const ListedServer& listed : run.cluster) {
      EXPECT_TRUE(run.disks[listed.name].done) << listed.name;
      EXPECT_EQ(run.disks[listed.name].configuration, run.disks["n1"].configuration) << listed.name;
    }
  }
  EXPECT_GT(interrupted, 50U);
}

}  // namespace
}  // namespace proa::founding
