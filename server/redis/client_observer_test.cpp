#include "server/redis/client_connection.hpp"
#include "server/redis/redis_fixture_test.hpp"
#include "server/redis/users.hpp"

namespace proa::server {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

struct NotingObserver final : ClientObserver {
  void on_submit(Session&, const kv::Command& row, kv::Args, kv::Context context) override {
    notes.push_back("submit " + std::string{row.name} + std::to_string(context.database));
  }
  void on_answer(Session&, const AnsweredCommand& command) override {
    const char* const verb = !command.has_run        ? "refused "
                             : command.error.empty() ? "ok "
                                                     : "failed ";
    notes.push_back(verb + std::string{command.args.front()});
  }
  void on_reset(Session&) override { notes.emplace_back("reset"); }
  void on_close(Session&) override { notes.emplace_back("close"); }

  std::vector<std::string> notes = {};
};

/// One connection without a RedisServer, so that the test reaches it.
struct ObservedConnection : WholePipelineTest {
  void SetUp() override {
    context->users = std::make_shared<Users>(*context);
    context->observers.push_back(observer);
    ASSERT_TRUE(layer->listen([this](std::unique_ptr<Stream> stream) {
      connection =
          std::make_shared<ClientConnection>(Session{.server = context}, std::move(stream), [] {});
      context->users->begin_as_default(connection->session());
      connection->start();
    }));
    client = &connect();
  }
  void TearDown() override { connection->close(); }

  std::shared_ptr<NotingObserver> observer = std::make_shared<NotingObserver>();
  std::shared_ptr<ServerContext> context = std::make_shared<ServerContext>(
      ServerContext{.runtime = server_runtime, .replica = replica, .options = {}});
  std::shared_ptr<StreamLayer> layer = streams.layer(server_runtime, {"server:7400"});
  std::shared_ptr<ClientConnection> connection;
  Client* client = nullptr;
};

TEST_F(ObservedConnection, ShowsEachCommandOnceAndTheEnd) {
  ask(*client, "GET\r\nMULTI\r\nSELECT 2\r\nINCRBY k x\r\nEXEC\r\nGET k\r\nRESET\r\nQUIT\r\n");
  EXPECT_THAT(observer->notes, ElementsAre("refused GET", "ok MULTI", "submit incrby2", "ok SELECT",
                                           "failed INCRBY", "ok exec", "submit get2", "ok GET",
                                           "reset", "ok RESET", "ok QUIT", "close"));
}

TEST_F(ObservedConnection, PushesBytesBehindOpenRepliesButPastALateOne) {
  send(*client, "GET k\r\nPING\r\n");
  connection->push(SharedBytes::copy_of(">1\r\n:1\r\n"));
  EXPECT_EQ(connection->unsent_bytes(), 8U);
  EXPECT_EQ(ask(*client, "SAVE\r\n"), "$-1\r\n+PONG\r\n>1\r\n:1\r\n");
  connection->push(SharedBytes::copy_of(">1\r\n:2\r\n"));
  replica->snapshots.at(0)({});
  connection->push(SharedBytes::copy_of(">1\r\n:3\r\n"));
  EXPECT_EQ(ask(*client, ""), ">1\r\n:2\r\n+OK\r\n>1\r\n:3\r\n");
}

TEST_F(ObservedConnection, DropsItsUnsentBytesWhenItIsDisconnected) {
  connection->push(SharedBytes::copy_of(">1\r\n:1\r\n"));
  connection->disconnect();
  EXPECT_EQ(ask(*client, ""), "");
  EXPECT_TRUE(client->ended);
  EXPECT_EQ(context->memory.client_bytes(), 0U);
}

TEST_F(ObservedConnection, TakesFewCommandsOfASubscriberInResp2) {
  connection->session().is_subscribed = true;
  EXPECT_THAT(ask(*client, "GET k\r\n"), StartsWith("-ERR Can't execute 'get': only"));
  EXPECT_EQ(ask(*client, "PING\r\n"), "*2\r\n$4\r\npong\r\n$0\r\n\r\n");
  connection->session().protocol = kv::Protocol::resp3;
  EXPECT_EQ(ask(*client, "GET k\r\nPING\r\n"), "_\r\n+PONG\r\n");
}

}  // namespace
}  // namespace proa::server
