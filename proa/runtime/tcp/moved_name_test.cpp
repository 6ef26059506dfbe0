#include <gtest/gtest.h>

#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "proa/base/host_port.hpp"
#include "proa/node/bootstrap.hpp"
#include "proa/node/raft.hpp"
#include "proa/port/value_fsm.hpp"
#include "proa/runtime/asio_runtime.hpp"
#include "proa/runtime/tcp/name_service_test.hpp"
#include "proa/runtime/tcp_transport.hpp"
#include "proa/store/memory_log_store.hpp"
#include "proa/store/memory_snapshot_store.hpp"
#include "proa/store/memory_stable_store.hpp"

namespace proa {
namespace {

constexpr Duration kWaitMax = std::chrono::seconds{20};  // never reached in a healthy run

/// Tells when a text is logged for the first time.
class AwaitedLine final : public Logger {
 public:
  explicit AwaitedLine(std::string text) : text_(std::move(text)) {}
  bool enabled(LogLevel level) const override { return level >= LogLevel::warn; }
  void log(LogLevel, std::string_view line) override {
    if (line.contains(text_)) std::call_once(once_, [this] { seen_.set_value(); });
  }
  bool arrives() { return seen_.get_future().wait_for(kWaitMax) == std::future_status::ready; }

 private:
  std::string text_;
  std::once_flag once_;
  std::promise<void> seen_;
};

class MovedCounter final : public ValueFsm<std::int64_t> {
 public:
  std::any apply_one(std::int64_t& total, const Committed& entry) override {
    return total += as_int64(entry.command).value_or(0);
  }
};

std::shared_ptr<Transport> transport_at(const std::string& bind, const std::string& advertise) {
  TcpTransportOptions options;
  options.tcp = {.bind = bind, .advertise = advertise};
  return tcp_transport(make_runtime().value(), options).value();
}

std::unique_ptr<Raft> start(const std::string& id, std::shared_ptr<Transport> transport,
                            const Configuration& cluster, Duration election_timeout,
                            std::shared_ptr<Logger> logger = std::make_shared<NullLogger>()) {
  Config config;
  config.local_id = {id};
  config.heartbeat_timeout = config.election_timeout = election_timeout;
  config.leader_lease_timeout = std::chrono::milliseconds{200};
  config.logger = std::move(logger);
  const auto logs = std::make_shared<MemoryLogStore>();
  const auto stable = std::make_shared<MemoryStableStore>();
  const auto snapshots = std::make_shared<MemorySnapshotStore>();
  EXPECT_TRUE(bootstrap_cluster(config, {.logs = *logs, .stable = *stable, .snapshots = *snapshots},
                                cluster));
  return Raft::create(config, std::make_shared<MovedCounter>(), logs, stable, snapshots,
                      std::move(transport))
      .value();
}

// Goal: once a host name is corrected, the server that it had led to is left. Method: `a` needs `b`
// to lead, and finds a server of another cluster at the address of `b`. That connection works, so
// only the refusals can end it. `b` itself does not campaign.
TEST(AMovedName, IsResolvedAgainAfterAnotherServerRefusedRequests) {
  constexpr Duration kShort = std::chrono::milliseconds{300};
  auto& names = detail::NameService::get();
  names.move_to("127.0.0.2");
  const auto at_a = transport_at("127.0.0.1:0", "");
  const auto at_b = transport_at("127.0.0.1:0", "b.moves:0");
  const std::string port = std::to_string(parse_host_port(at_b->local_address().value)->port);
  const auto at_other = transport_at("127.0.0.2:" + port, "");
  const Configuration cluster{.servers = {{.id = {"a"}, .address = at_a->local_address()},
                                          {.id = {"b"}, .address = at_b->local_address()}}};
  const Configuration others{.servers = {{.id = {"x"}, .address = at_other->local_address()}}};
  const auto other = start("x", at_other, others, kShort);
  ASSERT_TRUE(other->wait_leader().within(kWaitMax).get());

  const auto refusal = std::make_shared<AwaitedLine>("requests to b fail");
  const auto a = start("a", at_a, cluster, kShort, refusal);
  ASSERT_TRUE(refusal->arrives());

  names.move_to("127.0.0.1");
  const auto b = start("b", at_b, cluster, kWaitMax * 10);
  const auto leader = a->wait_leader().within(kWaitMax).get();
  ASSERT_TRUE(leader) << to_string(leader.error());
  EXPECT_EQ(leader->id, ServerId{"a"});
  const auto add = [&] { return a->apply(bytes_of(std::int64_t{1})).within(kWaitMax).get(); };
  ASSERT_TRUE(add());

  const std::size_t lookups = names.moving_lookups();
  for (int more = 0; more < 100; ++more)
    ASSERT_TRUE(add());
  EXPECT_EQ(names.moving_lookups(), lookups) << "a healthy connection stays";
}

}  // namespace
}  // namespace proa
