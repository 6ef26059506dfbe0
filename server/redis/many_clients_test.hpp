#pragma once

#include <algorithm>
#include <functional>
#include <string>

#include "proa/transport/streams/hand_driven.hpp"
#include "server/redis/redis_fixture_test.hpp"

namespace proa::server {

/// A server and its clients, for tests that look at single turns of the loop.
struct ManyClients : ::testing::Test {
  void start(std::size_t clients, RedisServerOptions options = {}) {
    options.answer_limit = std::chrono::hours{1};  // a test answers when it likes
    server = std::make_unique<RedisServer>(
        network.runtime,
        std::make_shared<hand::HandStreamLayer>(network, ServerAddress{"server:7400"}), replica,
        std::move(options));
    ASSERT_TRUE(server->start());
    while (streams.size() < clients)
      streams.push_back(network.open({"server:7400"}));
    runtime.settle();
  }

  void send(std::size_t client, const std::string& text) {
    network.wires[client]->request.bytes += text;
    network.wires[client]->wake(runtime);
  }
  void all_send(const std::string& text) {
    for (std::size_t client = 0; client < streams.size(); ++client)
      send(client, text);
  }
  std::string& received(std::size_t client) { return network.wires[client]->reply.bytes; }
  std::size_t sum(const std::function<std::size_t(const hand::Wire&)>& count) const {
    std::size_t all = 0;
    for (const auto& wire : network.wires)
      all += count(*wire);
    return all;
  }
  std::size_t writes() const {
    return sum([](const hand::Wire& wire) { return wire.reply.writes; });
  }

  /// Calls `each` once in each of the next turns.
  void in_turns(int turns, const std::function<void()>& each) {
    if (turns == 0) return;
    runtime.at_input_end([this, turns, each] {
      each();
      in_turns(turns - 1, each);
    });
  }
  /// Runs the server, and returns by how much the count has grown in one turn at most.
  std::size_t most_in_a_turn(const std::function<std::size_t()>& count) {
    std::size_t most = 0;
    std::size_t before = count();
    in_turns(1000, [&] { most = std::max(most, count() - std::exchange(before, count())); });
    runtime.settle();
    return most;
  }
  void answer_all() {
    for (runtime.settle(); !replica->is_idle(); runtime.settle())
      replica->answer_all();
  }

  hand::HandNetwork network;
  hand::HandRuntime& runtime = *network.runtime;
  std::shared_ptr<FakeReplica> replica = std::make_shared<FakeReplica>();
  std::unique_ptr<RedisServer> server;
  std::vector<std::unique_ptr<Stream>> streams;
};

}  // namespace proa::server
