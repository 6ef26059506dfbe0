#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proa/runtime/tcp_transport.hpp"
#include "proa/runtime/tls/tls_fixture.hpp"

namespace proa {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

using ServerPort = Tls;

TEST_F(ServerPort, NeedsTlsOrATrustedNetworkWhereItListensBeyondLoopback) {
  const TcpOptions everywhere{.bind = "0.0.0.0:0", .advertise = "127.0.0.1:0"};
  const auto plain = tcp_transport(runtime_, {.tcp = everywhere});
  ASSERT_FALSE(plain);
  EXPECT_EQ(plain.error().code, Errc::invalid_config);
  EXPECT_THAT(plain.error().detail,
              AllOf(HasSubstr("listen on 0.0.0.0:"), HasSubstr("proa tls init"),
                    HasSubstr("--trust-network")));
  EXPECT_TRUE(open_server_port(runtime_, {.tcp = everywhere, .tls = good("n1")}));
  EXPECT_TRUE(open_server_port(runtime_, {.tcp = everywhere, .trust_network = true}));
  EXPECT_TRUE(open_server_port(runtime_, {.tcp = {.advertise = "proxy.example:7401"}}));
}

TEST_F(ServerPort, WarnsIfItIsOnLoopbackAndOtherServersAreNot) {
  const auto open_beside = [this](const std::string& other) {
    const Configuration cluster{.servers = {{.id = {"n2"}, .address = {other}}}};
    ASSERT_TRUE(open_server_port(runtime_, {.tcp = {.bind = "localhost:0"}, .cluster = cluster}));
  };
  open_beside("127.0.0.2:7401");
  EXPECT_THAT(log_->wait_for(""), Not(HasSubstr("loopback")));
  open_beside("db2.example:7401");
  EXPECT_THAT(log_->wait_for(""), HasSubstr("localhost:0, means loopback here (127.0.0.1:"));
}

}  // namespace
}  // namespace proa
