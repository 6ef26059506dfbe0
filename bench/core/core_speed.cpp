// Prints how many commands three Consensus objects commit in a second of one thread. Messages
// arrive at once and writes are durable at once. A command counts when all three have committed it.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <deque>
#include <utility>
#include <vector>

#include "proa/core/consensus.hpp"

namespace proa::core {
namespace {

Configuration members() {
  Configuration three;
  for (const char* name : {"0", "1", "2"})
    three.servers.push_back({.id = {name}, .address = {name}});
  return three;
}

std::size_t number_of(const ServerId& id) { return static_cast<std::size_t>(id.value[0] - '0'); }

/// A bootstrapped cluster. Its time stands still after the election of the first server.
class ThreeCores {
 public:
  ThreeCores() {
    const LogPosition first{.term = {1}, .index = {1}};
    StoredState stored{.hard_state = {.term = first.term, .cluster = {1}}};
    stored.log.log = {.entries = {.first = first.index, .last = first.index},
                      .term_starts = {first},
                      .configurations = {{.configuration = members(), .index = first.index}}};
    Config config;
    for (const Server& server : members().servers) {
      senders_.push_back({.id = server.id, .address = server.address});
      config.local_id = server.id;
      cores_.emplace_back(now_, options_of(config, server.address, 1), stored);
    }
    now_ = cores_[0].deadline();
    cores_[0].step(now_, DeadlineReached{});
    settle();
  }

  void propose(std::uint32_t commands) {
    cores_[0].step(now_, Proposed{.first = {proposed_ + 1}, .count = commands});
    proposed_ += commands;
    settle();
  }
  std::uint64_t committed() const {
    return std::min({cores_[0].commit_index(), cores_[1].commit_index(), cores_[2].commit_index()})
        .value;
  }

 private:
  /// A request of the first server that has no reply yet.
  struct Open {
    RequestId id = {};
    PeerId to = {};
    Sent what = {};
  };

  void settle() {
    do {
      has_input_ = false;
      for (std::size_t server = 0; server < cores_.size(); ++server)
        carry_out(server, cores_[server].take_effects());
    } while (has_input_);
  }

  void step(std::size_t server, const Input& input) {
    cores_[server].step(now_, input);
    has_input_ = true;
  }

  void carry_out(std::size_t server, const Effects& effects) {
    for (const Send& send : effects.send_now) {
      if (const auto* request = std::get_if<SendRequest>(&send)) {
        std::visit([&](const auto& message) { ask(request->to, request->what, info_of(message)); },
                   request->message);
      } else {
        answer(std::get<Answer>(send));
      }
    }
    for (const SendEntries& entries : effects.entries_now)
      append(entries);
    if (effects.write) step(server, Persisted{effects.write->ticket});
    if (effects.apply) step(server, AppliedUpTo{effects.apply->last});
  }

  template <class M>
  static M info_of(const M& message) {
    return message;
  }
  static AppendEntriesInfo info_of(const AppendEntriesRequest& heartbeat) {
    return {.term = heartbeat.term, .leader = heartbeat.leader, .heartbeat = true};
  }

  void append(const SendEntries& send) {
    EntriesSummary summary{.entries = send.entries};
    if (!send.entries.empty())
      summary.term_starts = {{.term = send.term, .index = send.entries.first}};
    ask(send.to,
        {.term = send.term,
         .prev = send.prev,
         .last = send.entries.last,
         .generation = send.generation},
        AppendEntriesInfo{.term = send.term,
                          .leader = senders_[0],
                          .prev_log = send.prev,
                          .entries = std::move(summary),
                          .leader_commit = send.commit});
    step(0, EntriesSent{.to = send.to, .generation = send.generation, .last = send.entries.last});
  }

  template <class M>
  void ask(const PeerId& to, Sent what, M message) {
    what.sent_at = now_;
    open_.push_back({.id = {++requests_}, .to = to, .what = what});
    step(number_of(to), Received<M>{.id = {requests_}, .message = std::move(message)});
  }

  void answer(const Answer& given) {
    const auto open = std::ranges::find(open_, given.to, &Open::id);
    std::visit(
        [&]<class M>(const M& message) {
          step(0, Replied<M>{.from = open->to, .what = open->what, .message = message});
        },
        given.reply);
    open_.erase(open);
  }

  Instant now_ = {};
  std::vector<Sender> senders_;
  std::deque<Consensus> cores_;
  std::vector<Open> open_;
  std::uint64_t proposed_ = 0;
  std::uint64_t requests_ = 0;
  bool has_input_ = false;
};

/// Returns 0 if the cluster does not commit.
double commits_per_second(std::uint32_t commands, std::chrono::duration<double> wanted) {
  constexpr std::uint64_t kSteps = 1000;  // between two readings of the clock
  ThreeCores cluster;
  const std::uint64_t before = cluster.committed();
  const auto begun = std::chrono::steady_clock::now();
  std::chrono::duration<double> took{};
  for (; took < wanted; took = std::chrono::steady_clock::now() - begun) {
    for (std::uint64_t step = 0; step < kSteps; ++step)
      cluster.propose(commands);
  }
  return static_cast<double>(cluster.committed() - before) / took.count();
}

}  // namespace
}  // namespace proa::core

int main(int argc, char** argv) {
  std::uint32_t commands = 64;
  double seconds = 1;
  CLI::App app{"Commits a second of the protocol alone"};
  app.add_option("--commands", commands, "in each step")->check(CLI::Range(1, 1024));
  app.add_option("--seconds", seconds, "of the measurement")->check(CLI::Range(0.001, 3600.0));
  CLI11_PARSE(app, argc, argv);
  const double rate =
      proa::core::commits_per_second(commands, std::chrono::duration<double>{seconds});
  std::printf("%.0f\n", rate);
  return rate > 0 ? 0 : 1;
}
