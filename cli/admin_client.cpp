#include "cli/admin_client.hpp"

#include <algorithm>
#include <future>
#include <utility>

#include "cli/redis_client.hpp"
#include "proa/runtime/tcp.hpp"

namespace proa::cli {
namespace {

using namespace std::chrono_literals;

constexpr Duration kStatusLimit = 2s;
constexpr Duration kChangeLimit = 30s;
constexpr Duration kLeaderLimit = 10s;
constexpr Duration kLeaderPause = 200ms;

}  // namespace

Result<std::unique_ptr<AdminClient>> AdminClient::create(std::vector<std::string> endpoints,
                                                         const std::optional<TlsOptions>& tls) {
  PROA_TRY(auto runtime, make_runtime());
  PROA_TRY(std::shared_ptr<StreamLayer> streams, tcp_stream_layer(runtime, {}));
  if (tls) {
    PROA_TRY(streams, tls_stream_layer(runtime, std::move(streams), *tls));
  }
  return std::unique_ptr<AdminClient>{
      new AdminClient{std::move(runtime), std::move(streams), std::move(endpoints)}};
}

AdminClient::~AdminClient() {
  Fn<void()> end = [this] {
    clients_.clear();
    streams_.reset();
  };
  runtime_->run_on_loop(end);
}

void AdminClient::begin(const ServerAddress& to, server::CallKind kind, const SharedBytes& body,
                        Duration limit, CallClient::Done done) {
  Fn<void()> call = [&] {
    std::unique_ptr<CallClient>& client = clients_[to];
    if (client == nullptr)
      client = std::make_unique<CallClient>(runtime_, streams_, to, CallOptions{.dial_limit = 2s});
    client->call(static_cast<std::uint8_t>(kind), body, limit, std::move(done));
  };
  runtime_->run_on_loop(call);
}

Result<SharedBytes> AdminClient::call(const ServerAddress& to, server::CallKind kind,
                                      const SharedBytes& body, Duration limit) {
  std::promise<Result<SharedBytes>> promise;
  begin(to, kind, body, limit,
        [&promise](Result<SharedBytes> answer) { promise.set_value(std::move(answer)); });
  return promise.get_future().get();
}

void AdminClient::wait(Duration time) {
  std::promise<void> over;
  Fn<void()> start = [&] {
    runtime_->start_timer(runtime_->now() + time, [&over] { over.set_value(); });
  };
  runtime_->run_on_loop(start);
  over.get_future().get();
}

// ---- Status ----

Result<server::ServerStatus> AdminClient::status_at(const ServerAddress& address) {
  const auto answer = call(address, server::CallKind::status, {}, kStatusLimit);
  if (answer) return server::decode_status(*answer);
  const Errc code = answer.error().code;
  const bool may_be_redis = code == Errc::protocol_error || code == Errc::deadline;
  if (may_be_redis && RedisClient{address.value, 1s}.run({"PING"})) {
    return refused(Errc::invalid_config, address.value +
                                             " is an address for Redis clients; give the address "
                                             "for other servers, as in --cluster");
  }
  return fail(answer.error());
}

Result<server::ServerStatus> AdminClient::any_status() {
  std::string tried;
  std::optional<server::ServerStatus> waiting;
  for (auto at = endpoints_.begin(); at != endpoints_.end(); ++at) {
    const std::string& endpoint = *at;
    const Instant began = runtime_->now();
    auto status = status_at({endpoint});
    if (status && !status->raft.latest_configuration.configuration.empty()) {
      std::rotate(endpoints_.begin(), at, at + 1);
      return status;
    }
    if (status && !waiting) waiting = *status;
    if (waiting) continue;
    if (status.error().code == Errc::invalid_config) return status;
    const auto took = (runtime_->now() - began) / 1ms;
    const std::string why = status.error().detail.substr(0, status.error().detail.find("; "));
    tried += "\n  tried: " + endpoint + " (" + std::to_string(took) + " ms): ";
    tried += why;
  }
  if (waiting) return *std::move(waiting);
  return refused(Errc::peer_unreachable,
                 "no server answers" + tried +
                     "; name a running server by its address in --cluster: --endpoint HOST:PORT");
}

std::vector<Result<server::ServerStatus>> AdminClient::statuses(
    const std::vector<ServerAddress>& addresses) {
  std::vector<std::promise<Result<SharedBytes>>> promises(addresses.size());
  for (std::size_t which = 0; which < addresses.size(); ++which) {
    begin(addresses[which], server::CallKind::status, {}, kStatusLimit,
          [&promise = promises[which]](Result<SharedBytes> answer) {
            promise.set_value(std::move(answer));
          });
  }
  std::vector<Result<server::ServerStatus>> statuses;
  for (auto& promise : promises) {
    const Result<SharedBytes> answer = promise.get_future().get();
    statuses.push_back(answer ? server::decode_status(*answer)
                              : Result<server::ServerStatus>{fail(answer.error())});
  }
  return statuses;
}

// ---- Changes ----

Result<Server> AdminClient::wait_for_leader() {
  const Instant until = runtime_->now() + kLeaderLimit;
  while (runtime_->now() < until) {
    PROA_TRY(const server::ServerStatus status, any_status());
    if (status.raft.leader) return *status.raft.leader;
    // A server that was removed knows the others, but not their leader.
    std::vector<ServerAddress> others;
    for (const Server& server : status.raft.latest_configuration.configuration.servers)
      others.push_back(server.address);
    for (const auto& other : statuses(others))
      if (other && other->raft.leader) return *other->raft.leader;
    wait(kLeaderPause);
  }
  return refused(Errc::not_leader,
                 "the cluster has no leader; see which servers are unreachable: proa "
                 "status");
}

Result<SharedBytes> AdminClient::call_leader(server::CallKind kind, const SharedBytes& body) {
  const Instant until = runtime_->now() + kChangeLimit;
  while (true) {
    PROA_TRY(const Server leader, wait_for_leader());
    auto answer = call(leader.address, kind, body, kChangeLimit);
    if (answer || answer.error().outcome == Outcome::unknown) return answer;
    const Errc code = answer.error().code;
    // unsupported_protocol: the others still name a leader that has restarted without data. It does
    // not answer such calls before it has joined again.
    const bool try_again = code == Errc::not_leader || code == Errc::peer_unreachable ||
                           code == Errc::unsupported_protocol;
    if (!try_again || until <= runtime_->now()) return answer;
    wait(kLeaderPause);
  }
}

}  // namespace proa::cli
