#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "proa/base/detail/byte_reader.hpp"
#include "proa/wire/entry_codec.hpp"
#include "tests/fuzz/machine.hpp"

// A server gets requests and replies that are well-formed but break the rules of Raft, as those of
// a faulty server or of another cluster may. It may refuse them or stop with an error. But it must
// not end the process or loop, and it must start again from what it has stored.

namespace proa::fuzz {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kStepsMax = 32;
const std::array<Server, 3> kServers{{{.id = {"a"}, .address = {"a"}},
                                      {.id = {"b"}, .address = {"b"}},
                                      {.id = {"c"}, .address = {"c"}}}};

/// Makes values from the input. A zero byte gives what a correct server would send.
class Values {
 public:
  explicit Values(ByteView input) : input_(input) {}

  bool has_more() const { return !input_.at_end(); }
  std::size_t below(std::size_t count) { return input_.u8() % count; }
  bool flag() { return below(2) == 1; }

  /// Mostly near `usual`; sometimes near 0, or huge.
  std::uint64_t near(std::uint64_t usual) {
    constexpr std::uint64_t kHalf = std::uint64_t{1} << 63;
    const std::size_t byte = below(32);
    const std::uint64_t by = byte % 4;
    return std::array{usual + by,
                      usual - by - 1,
                      usual + by,
                      usual + by + 4,
                      usual - by - 5,
                      by,
                      by < 2 ? kHalf / (1 + by) : kHalf + 1 - by,
                      ~by}
        .at(byte / 4);
  }
  Term near(Term usual) { return {near(usual.value)}; }
  LogIndex near(LogIndex usual) { return {near(usual.value)}; }
  LogPosition near(LogPosition usual) { return {near(usual.term), near(usual.index)}; }

  Configuration configuration() {
    Configuration configuration;
    for (Server server : kServers) {
      const std::size_t role = below(4);
      server.suffrage = static_cast<Suffrage>(role);
      if (role < 3) configuration.servers.push_back(server);
    }
    return configuration;
  }

  EntryView entries(LogPosition before) {
    std::vector<NewEntry> entries(below(4));
    for (NewEntry& entry : entries) {
      before = {near(before.term), next(before.index)};
      entry = {
          .index = before.index, .term = before.term, .kind = static_cast<EntryKind>(below(7))};
      entry.data = data_of(entry.kind);
    }
    return entries.empty() ? EntryView{} : EntryView{wire::encode_block(entries)};
  }

 private:
  SharedBytes data_of(EntryKind kind) {
    if (kind == EntryKind::noop) return wire::encode_cluster({below(3)});
    if (kind == EntryKind::configuration) return wire::encode_configuration(configuration());
    if (changes_configuration(kind)) return wire::encode_peers(configuration());
    return SharedBytes::copy_of("x");
  }

  ByteReader input_;
};

/// Another server, which sends and answers as the input says.
class ScriptedServer final : public TransportEvents {
 public:
  ScriptedServer(World& world, const Server& server)
      : runtime_(std::make_shared<testing::SimRuntime>(world.scheduler,
                                                       testing::SimRuntimeOptions{}, 1)),
        self_{.id = server.id, .address = server.address},
        transport_(world.network, runtime_, {.address = server.address}) {
    expect(transport_.start(*this));
    peer_ = transport_.connect(kServers[0]);
  }
  ~ScriptedServer() override {
    peer_.reset();
    transport_.stop();
    runtime_->kill();
  }

  void send(const Status& receiver, Values& values) {
    Respond ignore = [](const Result<Reply>&) {};
    const Term term = values.near(receiver.term);
    const LogPosition last = values.near(receiver.last_log);
    const std::size_t kind = values.below(7);
    if (kind == 6) {
      const InstallSnapshotRequest request{
          .term = term,
          .leader = self_,
          .snapshot = {.last = last,
                       .configuration = {values.configuration(), values.near(last.index)},
                       .size = 1},
          .leader_commit = values.near(last.index)};
      const auto state = std::make_shared<BytePipe>();
      PROA_ASSERT(state->try_push(SharedBytes::copy_of("s")));
      state->finish({});
      peer_->send_snapshot(request, state, std::move(ignore));
    } else {
      // A full channel loses the request.
      (void)peer_->send(kind < 2 ? Channel::append : Channel::control,
                        request_of(kind, term, last, values), ignore);
    }
    transport_.flush();
  }

  /// Answers all open requests. If `is_faulty`, the input changes the first reply.
  void answer(Values& values, bool is_faulty) {
    Values correct{{}};
    for (Open& open : std::exchange(open_, {}))
      open.respond(reply_to(open.request, std::exchange(is_faulty, false) ? values : correct));
    transport_.flush();
  }

  void on_request(Request&& request, Respond respond) override {
    std::visit([&](const auto& one) { open_.push_back({one, std::move(respond)}); }, request);
  }
  void on_snapshot(InstallSnapshotRequest&& request, std::shared_ptr<BytePipe> /*state*/,
                   Respond respond) override {
    open_.push_back({std::move(request), std::move(respond)});
  }

 private:
  using AnyRequest = std::variant<AppendEntriesRequest, RequestVoteRequest, RequestPreVoteRequest,
                                  TimeoutNowRequest, InstallSnapshotRequest>;
  struct Open {
    AnyRequest request;
    Respond respond;
  };

  Request request_of(std::size_t kind, Term term, LogPosition last, Values& values) const {
    if (kind == 2) return AppendEntriesRequest{.term = term, .leader = self_, .heartbeat = true};
    if (kind == 3) return RequestVoteRequest{term, self_, last, values.flag()};
    if (kind == 4) return RequestPreVoteRequest{term, self_, last};
    if (kind == 5) return TimeoutNowRequest{self_};
    return AppendEntriesRequest{
        .term = term,
        .leader = self_,
        .prev_log = last,
        .entries = values.entries({kind == 0 ? term : last.term, last.index}),
        .leader_commit = values.near(last.index)};
  }

  static Reply reply_to(const AnyRequest& request, Values& values) {
    if (const auto* append = std::get_if<AppendEntriesRequest>(&request)) {
      return AppendEntriesReply{.term = values.near(append->term),
                                .last_log = values.near(append->prev_log.index),
                                .success = !values.flag(),
                                .no_retry_backoff = values.flag(),
                                .applied = values.near(append->leader_commit)};
    }
    if (const auto* vote = std::get_if<RequestVoteRequest>(&request))
      return RequestVoteReply{values.near(vote->term), !values.flag()};
    if (const auto* vote = std::get_if<RequestPreVoteRequest>(&request))
      return RequestPreVoteReply{values.near(vote->term), !values.flag()};
    if (const auto* install = std::get_if<InstallSnapshotRequest>(&request))
      return InstallSnapshotReply{values.near(install->term), !values.flag()};
    return TimeoutNowReply{};
  }

  std::shared_ptr<testing::SimRuntime> runtime_;
  Sender self_;
  DirectTransport transport_;
  std::unique_ptr<Peer> peer_;
  std::vector<Open> open_;
};

/// Does not wait for the outcome.
void call(Raft& raft, Values& values) {
  const Server& server = kServers.at(values.below(kServers.size()));
  switch (values.below(7)) {
    case 0:
      return (void)raft.apply(SharedBytes::copy_of("x"));
    case 1:
      return (void)raft.snapshot();
    case 2:
      return (void)raft.read_index();
    case 3:
      return (void)raft.add_voter(server, {});
    case 4:
      return (void)raft.remove_server(server.id, {});
    case 5:
      return (void)raft.demote_voter(server.id, {});
    default:
      return (void)raft.leadership_transfer(server.id);
  }
}

void test(ByteView input) {
  World world;
  std::array<ScriptedServer, 2> others{{{world, kServers[1]}, {world, kServers[2]}}};
  Machine machine{world, kServers[0]};
  Values values{input};
  machine.config().trailing_logs = values.below(3);
  machine.config().shutdown_on_remove = values.flag();
  machine.config().apply_before_sync = values.flag();
  expect(machine.with_stores([](const Config& config, const Stores& stores) {
    return bootstrap_cluster(config, stores, {.servers = {kServers.begin(), kServers.end()}});
  }));
  expect(machine.start());
  for (std::size_t step = 0; step < kStepsMax && values.has_more(); ++step) {
    const std::size_t byte = values.below(256);
    ScriptedServer& other = others.at(byte % 2);
    const std::size_t action = byte / 2 % 8;
    if (action < 2) other.send(machine.raft().status(), values);
    if (action == 2 || action == 3) other.answer(values, /*is_faulty=*/action == 3);
    if (action == 4 || action == 5) call(machine.raft(), values);
    if (action == 6) expect(machine.start());
    for (int round = 0; action == 7 && round < 10; ++round) {  // enough for an election
      world.run_for(250ms);
      other.answer(values, /*is_faulty=*/false);
    }
    world.run_for(std::array<Duration, 4>{5ms, 0us, 100us, 200ms}.at(byte / 16 % 4));
  }
  world.run_for(10ms);
  expect(machine.start());
}

}  // namespace
}  // namespace proa::fuzz

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  proa::fuzz::test(std::as_bytes(std::span{data, size}));
  return 0;
}
