#include "proa/runtime/tcp.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <future>
#include <optional>
#include <string>
#include <tuple>

#include "proa/runtime/os/unique_fd.hpp"
#include "proa/runtime/tcp/full_port_test.hpp"
#include "proa/runtime/tcp/stream_fixture.hpp"
#include "proa/runtime/tcp/vanished_peers.hpp"

namespace proa {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

class Tcp : public StreamPair {
 protected:
  void SetUp() override { layer_ = tcp_stream_layer(runtime_, {}).value(); }
};

// An end that does not read acknowledges the probes of its closed window, so it is kept.
TEST(TcpConnections, HaveVanishedWhenNothingIsAcknowledgedForAMinute) {
  tcp_info info = {};
  info.tcpi_last_ack_recv = 3'600'000;
  EXPECT_FALSE(detail::has_vanished(info));  // idle: keepalive watches it
  info.tcpi_retransmits = 8;
  EXPECT_TRUE(detail::has_vanished(info));
  info.tcpi_last_ack_recv = 59'000;
  EXPECT_FALSE(detail::has_vanished(info));
  info = {};
  info.tcpi_last_ack_recv = 110'000;
  info.tcpi_probes = 1;  // under way; the answer to the one before it is as old as the pause
  EXPECT_FALSE(detail::has_vanished(info));
  info.tcpi_probes = 3;
  EXPECT_TRUE(detail::has_vanished(info));
}

TEST_F(Tcp, ForgetsEndedConnectionsAsFastAsNewOnesCome) {
  on_loop([this] {
    detail::VanishedPeers peers{runtime_};
    const auto remembered = std::make_shared<int>();  // each control block has a copy
    detail::TcpConnection connection{"client"};
    for (int accepted = 0; accepted < 10'000; ++accepted)
      peers.watch({&connection, [remembered](detail::TcpConnection*) {}});
    EXPECT_LT(remembered.use_count(), 1000);
    peers.stop();
  });
}

// A client may send commands and close without reading the replies.
TEST_F(Tcp, ReadsWhatHasArrivedAfterAFailedWrite) {
  connect();
  const std::array<ByteView, 1> text{view_of("bye")};
  on_loop([&, this] {
    ASSERT_TRUE(client_->write_some(text));
    client_.reset();
  });
  for (bool fails = false; !fails;) {
    on_loop([&, this] { fails = !server_->write_some(text); });
  }
  EXPECT_EQ(read(*server_, 3).first, "bye");
}

TEST_F(Tcp, ReportsARefusedConnection) {
  auto gone = tcp_stream_layer(runtime_, {}).value();
  const std::string address = gone->local_address().value;
  gone.reset();
  const Error error = dial_error(address);
  EXPECT_EQ(error.code, Errc::peer_unreachable);
  EXPECT_THAT(error.detail,
              AllOf(HasSubstr("cannot connect to " + address + ": Connection refused"),
                    HasSubstr("is the server running")));
}

TEST_F(Tcp, ADialEndsAtItsLimit) {
  const FullPort port;
  const Error error = dial_error(port.address(), std::chrono::milliseconds{10});
  EXPECT_EQ(error.code, Errc::peer_unreachable);
  EXPECT_THAT(error.detail,
              HasSubstr("cannot connect to " + port.address() + ": no answer within"));
}

TEST_F(Tcp, ReportsAMalformedAddress) {
  EXPECT_THAT(dial_error("nonsense").detail, HasSubstr("has no port"));
}

TEST_F(Tcp, ReportsAHostNameThatCannotBeResolved) {
  const std::string host(64, 'x');  // one character too long, so no name server is asked
  const Error error = dial_error(host + ":7000");
  EXPECT_EQ(error.code, Errc::peer_unreachable);
  EXPECT_THAT(error.detail, HasSubstr(host + ":7000: its host name cannot be"));
}

// After invalid_config a service manager would not start the program again.
TEST_F(Tcp, TakesAnUnknownHostNameOfItsOwnForAnErrorThatMayPass) {
  const auto layer = tcp_stream_layer(runtime_, {.bind = std::string(64, 'x') + ":0"});
  ASSERT_FALSE(layer);
  EXPECT_EQ(layer.error().code, Errc::io_error);
}

TEST_F(Tcp, SaysThatAClosedPortTakesNoSecondNode) {
  on_loop([this] {
    const auto layer = tcp_stream_layer(runtime_, {}).value();
    ASSERT_TRUE(layer->listen([](auto) {}));
    layer->stop_listening();
    EXPECT_THAT(layer->listen([](auto) {}).error().detail, HasSubstr("needs a new transport"));
  });
}

TEST_F(Tcp, ACancelledDialRunsNoCallback) {
  bool called = false;
  std::promise<void> later;
  on_loop([&, this] {
    dialing_ = layer_->dial(layer_->local_address(), kLong, [&](auto) { called = true; });
    dialing_.reset();
    runtime_->start_timer(runtime_->now(), [&] { later.set_value(); });
  });
  later.get_future().wait();
  on_loop([&] { EXPECT_FALSE(called); });
}

TEST_F(Tcp, ReportsAPortInUseWithAHint) {
  const auto second = tcp_stream_layer(runtime_, {.bind = layer_->local_address().value});
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::io_error);
  EXPECT_THAT(second.error().detail,
              AllOf(HasSubstr("cannot listen on " + layer_->local_address().value),
                    HasSubstr("Address already in use"), HasSubstr("choose another port")));
}

#ifndef __SANITIZE_ADDRESS__  // the sanitizers of that build open files themselves
TEST(TcpWithoutFiles, ReportsTheLimit) {
  const auto runtime = make_runtime();
  ASSERT_TRUE(runtime);
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{.rlim_cur = 0, .rlim_max = before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  const auto layer = tcp_stream_layer(*runtime, {.bind = "127.0.0.1:0"});
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  ASSERT_FALSE(layer);
  EXPECT_THAT(layer.error().detail, ::testing::HasSubstr("ulimit -n"));
}
#endif

TEST_F(Tcp, AnAddressOfAnotherMachineCannotBeBound) {
  const auto layer = tcp_stream_layer(runtime_, {.bind = "192.0.2.1:0"});
  ASSERT_FALSE(layer);
  EXPECT_THAT(layer.error().detail, HasSubstr("no interface of this machine"));
}

// As in hashicorp/raft, where newTCPTransport returns errNotAdvertisable.
TEST_F(Tcp, EveryInterfaceNeedsAnAdvertisedAddress) {
  for (const char* every : {"0.0.0.0:0", "[::]:0", ":0"}) {
    const auto layer = tcp_stream_layer(runtime_, {.bind = every});
    ASSERT_FALSE(layer) << every;
    EXPECT_EQ(layer.error().code, Errc::invalid_config);
    EXPECT_THAT(layer.error().detail, HasSubstr("local bind address is not advertisable"));
  }
  EXPECT_FALSE(tcp_stream_layer(runtime_, {.bind = ":0", .advertise = "0.0.0.0:7000"}));

  const auto named = tcp_stream_layer(runtime_, {.bind = ":0", .advertise = "a.example:7000"});
  ASSERT_TRUE(named);
  EXPECT_EQ((*named)->local_address().value, "a.example:7000");
  const auto bound = tcp_stream_layer(runtime_, {.bind = ":0", .advertise = "10.0.0.1:0"});
  ASSERT_TRUE(bound);
  EXPECT_THAT((*bound)->local_address().value, StartsWith("10.0.0.1:"));
  EXPECT_NE((*bound)->local_address().value, "10.0.0.1:0");
}

TEST_F(Tcp, MoreConnectionsThanAllowedAreClosed) {
  on_loop([this] { layer_.reset(); });
  layer_ = tcp_stream_layer(runtime_, {.connections_max = 1}).value();
  connect();
  std::promise<void> connected;
  std::unique_ptr<Stream> second;
  on_loop([&, this] {
    dialing_ = layer_->dial(layer_->local_address(), kLong, [&](auto stream) {
      second = std::move(stream).value();
      connected.set_value();
    });
  });
  connected.get_future().wait();
  EXPECT_TRUE(read(*second, 1).second);
  on_loop([&, this] {
    readers_.clear();
    second.reset();
  });
}

}  // namespace
}  // namespace proa
