#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <any>
#include <functional>
#include <string>

#include "kv/store.hpp"
#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/testing/sim/sim_stream.hpp"
#include "proa/testing/sim/sim_streams.hpp"
#include "server/redis/redis_server.hpp"

// A RedisServer with clients on simulated streams and a replica that answers on request of the
// test.

namespace proa::server {

inline std::string repeated(std::string_view text, std::size_t count) {
  std::string all;
  for (; count > 0; --count)
    all += text;
  return all;
}

class AllWanted final : public Responses {
 public:
  bool wanted(std::size_t) const override { return true; }
  void set(std::size_t, std::any given) override { response = std::move(given); }
  std::any response;
};

/// Keeps requests until the test calls answer_all() or answer().
class FakeReplica final : public Replica {
 public:
  void write(std::vector<Write> batch) override {
    write_batches.push_back(batch.size());
    for (Write& one : batch)
      writes.push_back(std::move(one));
  }
  void read(std::vector<Read> batch) override {
    read_batches.push_back(batch.size());
    for (Read& one : batch)
      reads.push_back(std::move(one));
  }
  void withdraw(std::uint64_t client) override {
    if (!holds_writes) return;
    for (Write& one : std::exchange(writes, {})) {
      one.client == client ? one.done(refused(Errc::deadline, "withdrawn"))
                           : writes.push_back(std::move(one));
    }
  }
  ReplicaStatus status() const override {
    on_status();
    return now;
  }
  std::uint64_t stored_bytes() const override { return bytes.value_or(store.bytes()); }
  void snapshot(Fn<void(Result<void>)> done) override { snapshots.push_back(std::move(done)); }

  void answer_all() {
    for (Write& one : std::exchange(writes, {}))
      answer(one);
    for (Read& one : std::exchange(reads, {})) {
      std::optional<kv::Reply> reply = store.answer(one.query, WallTime{});
      if (!reply) {
        apply(kv::encode_command(kv::ExpireCommand{}));
        reply = store.answer(one.query, WallTime{});
      }
      one.done(*std::move(reply));
    }
  }
  void answer(Write& one) { one.done(apply(one.command)); }
  kv::Reply apply(const SharedBytes& command) {
    const Committed entry{.index = LogIndex{++index}, .command = command};
    AllWanted responses;
    store.apply({&entry, 1}, responses);
    return std::any_cast<kv::Reply>(responses.response);
  }

  /// Several writes of a pipeline may be one Write.
  static std::size_t commands_of(const Write& one) {
    const kv::Command command = *kv::decode_command(one.command);
    const auto* const transaction = std::get_if<kv::TransactionCommand>(&command);
    return transaction == nullptr ? 1 : transaction->steps.size();
  }
  std::size_t open_commands() const {
    std::size_t all = 0;
    for (const Write& one : writes)
      all += commands_of(one);
    return all;
  }
  std::uint64_t executed() const { return store.applied_counts().commands; }

  kv::Store store;
  std::uint64_t index = 0;
  bool holds_writes = false;  ///< they have not left this server
  std::vector<Write> writes = {};
  std::vector<Read> reads = {};
  std::vector<Fn<void(Result<void>)>> snapshots = {};
  std::optional<std::uint64_t> bytes = {};  ///< instead of those of the store
  std::vector<std::size_t> write_batches = {};
  std::vector<std::size_t> read_batches = {};
  std::function<void()> on_status = [] {};
  ReplicaStatus now = {.self = {"n1"}, .role = Role::leader, .servers = 3, .voters = 3};
};

class LinesLogger final : public Logger {
 public:
  bool enabled(LogLevel level) const override { return level >= LogLevel::warn; }
  void log(LogLevel, std::string_view text) override { lines.emplace_back(text); }
  std::vector<std::string> lines = {};
};

/// Sends `to_send` and appends to `received`.
struct Client {
  std::unique_ptr<Dialing> dialing = {};
  std::unique_ptr<Stream> stream = {};
  std::string to_send = {};
  std::string received = {};
  bool reads = true;
  bool ended = false;

  /// The server sees the end of the requests; this client still gets replies.
  void end_sending() { static_cast<::proa::testing::SimStream&>(*stream).end_sending(); }

  void pump() {
    if (stream == nullptr) return;
    const ByteView piece = view_of(to_send);
    if (const auto taken = stream->write_some({&piece, 1})) to_send.erase(0, *taken);
    std::array<std::byte, 4096> buffer = {};
    while (reads) {
      const auto got = stream->read_some(buffer);
      if (!got) {
        ended = true;
        stream.reset();
        return;
      }
      if (*got == 0) return;
      received += text_of(ByteView{buffer}.first(*got));
    }
  }
};

class RedisServerTest : public ::testing::Test {
 public:
  void start(RedisServerOptions options = {}) {
    options.logger = logger;
    options.answer_limit = answer_limit;
    server = std::make_unique<RedisServer>(
        server_runtime, streams.layer(server_runtime, {"server:7400"}), replica, options);
    ASSERT_TRUE(server->start());
  }
  ~RedisServerTest() override {
    for (auto& client : clients)
      *client = {};
    server.reset();
    client_streams.reset();
    server_runtime->kill();
    client_runtime->kill();
    while (scheduler.run_next()) {  // events in flight hold streams, and streams hold the runtimes
    }
  }

  Client& connect() {
    Client& client = *clients.emplace_back(std::make_unique<Client>());
    client.dialing = client_streams->dial({"server:7400"}, std::chrono::seconds{1},
                                          [&client](Result<std::unique_ptr<Stream>> made) {
                                            PROA_ASSERT(made.has_value());
                                            client.stream = std::move(*made);
                                          });
    settle();
    return client;
  }

  /// Runs until requests and replies have arrived.
  void settle() {
    for (auto& client : clients)
      client->pump();
    const Instant until = scheduler.now() + std::chrono::milliseconds{50};
    bool reached = false;
    scheduler.at(until, 0, [&reached] { reached = true; });
    while (!reached && scheduler.run_next()) {
      for (auto& client : clients)
        client->pump();
    }
  }
  void send(Client& client, std::string_view text) {
    client.to_send += text;
    settle();
  }
  void answer() {
    replica->answer_all();
    settle();
  }
  /// The bytes received since the last call.
  static std::string take_received(Client& client) { return std::exchange(client.received, {}); }
  /// Sends the text, lets the replica answer and returns the reply.
  std::string ask(Client& client, std::string_view text) {
    send(client, text);
    answer();
    return take_received(client);
  }

  ::proa::testing::Scheduler scheduler{1};
  ::proa::testing::SimStreams streams{
      scheduler, {.short_write_percent = 20, .short_read_percent = 20}, 7};
  std::shared_ptr<::proa::testing::SimRuntime> server_runtime =
      std::make_shared<::proa::testing::SimRuntime>(scheduler, ::proa::testing::SimRuntimeOptions{},
                                                    1);
  std::shared_ptr<::proa::testing::SimRuntime> client_runtime =
      std::make_shared<::proa::testing::SimRuntime>(scheduler, ::proa::testing::SimRuntimeOptions{},
                                                    2);
  std::shared_ptr<StreamLayer> client_streams = streams.layer(client_runtime, {"client:1"});
  std::shared_ptr<FakeReplica> replica = std::make_shared<FakeReplica>();
  std::shared_ptr<LinesLogger> logger = std::make_shared<LinesLogger>();
  Duration answer_limit = std::chrono::hours{1};  ///< a test answers when it likes
  std::unique_ptr<RedisServer> server;
  std::vector<std::unique_ptr<Client>> clients;
};

}  // namespace proa::server
