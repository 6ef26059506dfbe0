#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <any>
#include <functional>
#include <string>

#include "kv/store.hpp"
#include "proa/testing/sim/sim_runtime.hpp"
#include "proa/testing/sim/sim_stream.hpp"
#include "proa/testing/sim/sim_streams.hpp"
#include "server/redis/redis_server.hpp"
#include "server/replica/subscriber_counts.hpp"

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

/// Keeps batches until the test calls answer_all() or fail_all().
class FakeReplica final : public Replica {
 public:
  void write(Write one) override {
    write_batches.push_back(one.commands);
    writes.push_back(std::move(one));
  }
  void read(Read one) override {
    read_batches.push_back(one.commands);
    reads.push_back(std::move(one));
  }
  void withdraw(std::uint64_t client) override {
    if (!holds_writes) return;
    for (Write& one : std::exchange(writes, {})) {
      one.client == client ? one.done(refused(Errc::deadline, "withdrawn"))
                           : writes.push_back(std::move(one));
    }
  }
  void set_listener(Fn<void(const kv::Events&)> given) override {
    store.set_listener(std::move(given));
  }
  void set_interest(kv::Interest interest) override { store.set_interest(interest); }
  std::shared_ptr<const kv::Settings> settings() const override { return store.settings(); }
  std::shared_ptr<const kv::Hash> users() const override {
    return outdated_users != nullptr ? outdated_users : store.users();
  }
  ReplicaStatus status() const override {
    on_status();
    return now;
  }
  bool leads() const override { return now.role == Role::leader; }
  std::uint64_t stored_bytes() const override { return bytes.value_or(store.bytes()); }
  void snapshot(Fn<void(Result<void>)> done) override { snapshots.push_back(std::move(done)); }
  void set_subscribers(TopicKind kind, const std::string& name, std::uint32_t count) override {
    subscribers.set(now.self, kind, name, count);
  }
  void confirm_subscribers(ReplyDone done) override {
    holds_confirmations ? confirmations.push_back(std::move(done)) : done(kv::Replies{});
  }
  void count_subscribers(const SharedBytes& questions, ReplyDone done) override {
    done(subscribers.answer(questions));
  }

  bool is_idle() const { return writes.empty() && reads.empty(); }
  void answer_all() {
    for (Write& one : std::exchange(writes, {}))
      lacks_memory(one) ? one.done(kv::Replies{.end = kv::Replies::End::out_of_memory})
                        : one.done(apply(one.batch));
    for (Read& one : std::exchange(reads, {}))
      one.done(answer(one.batch));
  }
  void fail_all(const Error& error) {
    for (Write& one : std::exchange(writes, {}))
      one.done(fail(error));
    for (Read& one : std::exchange(reads, {}))
      one.done(fail(error));
  }
  Result<kv::Replies> apply(const SharedBytes& batch) {
    const Committed entry{.index = LogIndex{++index}, .command = batch};
    AllWanted responses;
    store.apply({&entry, 1}, responses);
    return std::any_cast<Result<kv::Replies>>(std::move(responses.response));
  }
  kv::Replies answer(const SharedBytes& batch) {
    std::optional<kv::Replies> replies;
    store.read([&](kv::Store::Reader& reader) {
      replies = reader.answer(batch, WallTime{}, read_reply_bytes).value();
    });
    if (replies) return *std::move(replies);
    PROA_ASSERT(apply(kv::BatchWriter{}.take()).has_value());
    return answer(batch);
  }

  std::size_t open_commands() const {
    std::size_t all = 0;
    for (const Write& one : writes)
      all += one.commands;
    return all;
  }
  std::uint64_t executed() const { return store.figures().commands; }

  kv::Store store;
  std::shared_ptr<const kv::Hash> outdated_users = {};  ///< instead of those of the store
  std::uint64_t index = 0;
  bool holds_writes = false;  ///< they have not left this server
  std::size_t read_reply_bytes = std::size_t{1} << 20;
  std::uint64_t keys_max = UINT64_MAX;  ///< as a memory limit: each kDenyOom command needs a key
  std::vector<Write> writes = {};
  std::vector<Read> reads = {};
  SubscriberCounts subscribers = {};
  bool holds_confirmations = false;
  std::vector<ReplyDone> confirmations = {};
  std::vector<Fn<void(Result<void>)>> snapshots = {};
  std::optional<std::uint64_t> bytes = {};      ///< instead of those of the store
  std::vector<std::size_t> write_batches = {};  ///< the number of commands in each
  std::vector<std::size_t> read_batches = {};
  std::function<void()> on_status = [] {};
  ReplicaStatus now = {.self = {"n1"}, .role = Role::leader, .servers = 3, .voters = 3};

 private:
  bool lacks_memory(const Write& one) const {
    kv::Batch batch;
    PROA_ASSERT(batch.decode(one.batch).has_value());
    const auto needed = static_cast<std::uint64_t>(std::ranges::count_if(
        batch.steps, [](const kv::Batch::Step& step) { return step.command->has(kv::kDenyOom); }));
    return needed > 0 && store.figures().all.keys + needed > keys_max;
  }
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
  /// Streams split so many percent of their reads and writes, and so the batches.
  explicit RedisServerTest(std::uint32_t short_percent = 20)
      : streams(scheduler,
                {.short_write_percent = short_percent, .short_read_percent = short_percent}, 7) {}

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
  void fail_open(const Error& error) {
    replica->fail_all(error);
    settle();
  }
  /// The bytes received since the last call.
  static std::string take_received(Client& client) { return std::exchange(client.received, {}); }
  /// Sends the text, lets the replica answer all batches, and returns the replies.
  std::string ask(Client& client, std::string_view text) {
    send(client, text);
    do {
      answer();
    } while (!replica->is_idle());
    return take_received(client);
  }

  ::proa::testing::Scheduler scheduler{1};
  ::proa::testing::SimStreams streams;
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

/// What a client sends at once arrives at once.
struct WholePipelineTest : RedisServerTest {
  WholePipelineTest() : RedisServerTest(0) {}
};

inline const std::string kOutOfMemoryReply =
    "-OOM command not allowed when used memory > 'maxmemory'.\r\n";

}  // namespace proa::server
