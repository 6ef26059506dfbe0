#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <string>
#include <vector>

#include "proa/base/host_port.hpp"
#include "proa/runtime/loop/socket_events.hpp"
#include "proa/runtime/os/unique_fd.hpp"
#include "proa/runtime/tcp.hpp"

namespace proa {
namespace {

struct Complaint final : Logger {
  bool enabled(LogLevel) const override { return true; }
  void log(LogLevel, std::string_view text) override {
    if (text.contains("cannot accept a connection")) heard.set_value();
  }
  std::promise<void> heard;
};

/// No file can be opened while this exists.
class NoFilesLeft {
 public:
  NoFilesLeft() {
    EXPECT_EQ(::getrlimit(RLIMIT_NOFILE, &before_), 0);
    const detail::UniqueFd next{::dup(STDERR_FILENO)};
    rlimit none = before_;
    none.rlim_cur = static_cast<rlim_t>(next.get());
    EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  }
  ~NoFilesLeft() { EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &before_), 0); }
  NoFilesLeft(const NoFilesLeft&) = delete;
  NoFilesLeft& operator=(const NoFilesLeft&) = delete;

 private:
  rlimit before_ = {};
};

bool connect_to(const StreamLayer& layer, const detail::UniqueFd& client) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(parse_host_port(layer.local_address().value).value().port);
  return ::connect(client.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
}

TEST(TcpListening, AcceptsManyConnectionsInOneTurn) {
  const auto runtime = make_runtime().value();
  const std::unique_ptr<StreamLayer> layer =
      tcp_stream_layer(runtime, {.accepts_per_turn_max = 50}).value();
  std::vector<detail::UniqueFd> clients;
  int accepted = 0;
  std::promise<int> in_first_turn;
  Fn<void()> listen = [&] {
    EXPECT_TRUE(layer->listen([&](const std::unique_ptr<Stream>&) {
      if (++accepted == 1) runtime->at_turn_end([&] { in_first_turn.set_value(accepted); });
    }));
    while (clients.size() < 50)
      EXPECT_TRUE(connect_to(*layer, clients.emplace_back(::socket(AF_INET, SOCK_STREAM, 0))));
  };
  runtime->run_on_loop(listen);
  EXPECT_GT(in_first_turn.get_future().get(), 10);
  Fn<void()> stop = [&] { layer->stop_listening(); };
  runtime->run_on_loop(stop);
}

TEST(TcpListening, OtherPortsAndTimersDoNotWaitBehindAPortOfLowPriority) {
  constexpr std::size_t kClients = 2 * detail::SocketEvents::kEventsMax + 10;
  const auto runtime = make_runtime().value();
  const auto for_clients = tcp_stream_layer(runtime, {.low_priority = true}).value();
  const auto for_servers = tcp_stream_layer(runtime, {}).value();
  std::vector<detail::UniqueFd> other_ends;
  const auto connect = [&](const StreamLayer& layer) {
    EXPECT_TRUE(connect_to(layer, other_ends.emplace_back(::socket(AF_INET, SOCK_STREAM, 0))));
  };
  std::vector<std::unique_ptr<Stream>> streams;  // the clients, then a server
  std::size_t called = 0;
  std::promise<std::size_t> called_before_server;
  std::promise<std::size_t> called_before_timer;
  const auto accepted = [&](std::unique_ptr<Stream> stream) {
    streams.push_back(std::move(stream));
    if (streams.size() < kClients) return connect(*for_clients);
    if (streams.size() == kClients) return connect(*for_servers);
    for (std::size_t client = 0; client < kClients; ++client)
      streams[client]->when_writable([&] { ++called; });
    streams.back()->when_writable([&] {
      called_before_server.set_value(called);
      runtime->start_timer(Instant{}, [&] { called_before_timer.set_value(called); });
    });
  };
  Fn<void()> listen = [&] {
    EXPECT_TRUE(for_clients->listen(accepted));
    EXPECT_TRUE(for_servers->listen(accepted));
    connect(*for_clients);
  };
  runtime->run_on_loop(listen);
  EXPECT_LE(called_before_server.get_future().get(), detail::SocketEvents::kEventsMax);
  EXPECT_LT(called_before_timer.get_future().get(), kClients);
  Fn<void()> stop = [&] { streams.clear(); };
  runtime->run_on_loop(stop);
}

// The limit of this process is lowered to the number of its open files.
TEST(TcpListening, GoesOnWhenFilesCanBeOpenedAgain) {
#ifdef __SANITIZE_ADDRESS__
  GTEST_SKIP() << "the sanitizers of this build open files themselves";
#endif
  const auto complaint = std::make_shared<Complaint>();
  const auto runtime = make_runtime({.logger = complaint}).value();
  const std::unique_ptr<StreamLayer> layer = tcp_stream_layer(runtime, {}).value();
  std::promise<void> accepted;
  Fn<void()> listen = [&] {
    EXPECT_TRUE(layer->listen([&](const std::unique_ptr<Stream>&) { accepted.set_value(); }));
  };
  runtime->run_on_loop(listen);

  const detail::UniqueFd client{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  {
    const NoFilesLeft limit;
    ASSERT_TRUE(connect_to(*layer, client));
    complaint->heard.get_future().wait();
  }
  accepted.get_future().wait();
}

}  // namespace
}  // namespace proa
