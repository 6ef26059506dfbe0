#include "tests/torture/clients.hpp"

#include <chrono>
#include <utility>

namespace proa::torture {
namespace {

using cli::RedisClient;
using redis::KeyUse;
using redis::RequestResult;
using namespace std::chrono_literals;

constexpr std::size_t kClientsPerServer = 2;
constexpr std::uint64_t kValueKeys = 12;
constexpr std::uint64_t kCounterKeys = 3;
constexpr std::uint64_t kCounterPercent = 20;  ///< of the requests
constexpr Duration kReplyLimit = 5s;
constexpr Duration kPauseAfterFailure = 3ms;

}  // namespace

Instant now() {
  return {
      std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch())};
}

Clients::Clients(const std::vector<std::string>& addresses, std::string round, std::uint64_t seed,
                 bool pipelines)
    : round_(std::move(round)) {
  Random seeds{seed};
  for (const std::string& address : addresses) {
    for (std::size_t i = 0; i < kClientsPerServer; ++i) {
      threads_.emplace_back([this, address, number = threads_.size(), own = seeds.next()] {
        run(address, number, own);
      });
    }
    if (!pipelines) continue;
    PipelinedCounters& counters =
        pipelined_.emplace_back(round_ + ":p" + std::to_string(pipelined_.size()));
    threads_.emplace_back([this, address, &counters] { run_pipelines(address, counters); });
  }
}

void Clients::stop() {
  stopping_ = true;
  for (std::thread& thread : threads_)
    if (thread.joinable()) thread.join();
}

void Clients::run(const std::string& address, std::size_t number, std::uint64_t seed) {
  Random random{seed};
  RedisClient client{address, kReplyLimit};
  while (!stopping_) {
    if (send(client, number, draw(random)) == RequestResult::done) continue;
    std::this_thread::sleep_for(kPauseAfterFailure);
  }
}

void Clients::run_pipelines(const std::string& address, PipelinedCounters& counters) {
  RedisClient client{address, kReplyLimit};
  while (!stopping_)
    if (!counters.send(client)) std::this_thread::sleep_for(kPauseAfterFailure);
}

redis::Request Clients::draw(Random& random) {
  const bool is_counter = random.percent(kCounterPercent);
  const std::string key = is_counter ? ":c" + std::to_string(random.below(kCounterKeys))
                                     : ":v" + std::to_string(random.below(kValueKeys));
  return redis::draw_request(random, is_counter ? KeyUse::number : KeyUse::plain, round_ + key,
                             std::to_string(++values_));
}

RequestResult Clients::send(RedisClient& client, std::size_t number,
                            const redis::Request& request) {
  testing::Operation operation = request.operation;
  const bool is_read = operation.kind == testing::Operation::Kind::read;
  operation.client = number;
  operation.called = now();
  const Result<resp::ClientReply> reply = client.run(request.words);
  const Instant answered = now();
  const bool was_sent = reply || reply.error().outcome != Outcome::not_executed;

  const std::lock_guard lock(mutex_);
  const RequestResult result =
      was_sent ? history_.add(std::move(operation), reply ? std::optional{*reply} : std::nullopt,
                              answered)
               : RequestResult::not_executed;
  if (result == RequestResult::done) {
    ++(is_read ? tally_.reads : tally_.acknowledged_writes);
  } else if (!is_read) {
    ++(result == RequestResult::unknown ? tally_.unknown : tally_.refused);
  }
  return result;
}

std::optional<std::string> Clients::read_all(const std::string& address) {
  RedisClient client{address, 30s};
  for (const std::string& key : history_.keys()) {
    if (send(client, threads_.size(), redis::read_of(key)) == RequestResult::done) continue;
    return (address + " does not answer a read of ").append(key);
  }
  for (PipelinedCounters& counters : pipelined_)
    if (!counters.read_all(client)) return address + " does not answer a read of a counter";
  return std::nullopt;
}

std::optional<std::string> Clients::violation() const {
  for (const PipelinedCounters& counters : pipelined_)
    if (counters.violation()) return counters.violation();
  return history_.violation();
}

Tally Clients::tally() const {
  Tally all = tally_;
  for (const PipelinedCounters& counters : pipelined_)
    all.pipelined_writes += counters.acknowledged();
  return all;
}

}  // namespace proa::torture
