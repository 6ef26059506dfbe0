#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "proa/transport/call_server.hpp"
#include "proa/transport/calls/call_client.hpp"
#include "proa/transport/calls/call_frames.hpp"
#include "proa/transport/net_transport.hpp"
#include "proa/transport/split_streams.hpp"
#include "proa/transport/streams/hand_driven.hpp"

namespace proa {
namespace {

using namespace std::chrono_literals;

constexpr std::uint8_t kEcho = 1;
constexpr std::uint8_t kKept = 2;

/// A client `a` of a server `b`; the network is driven by hand.
struct Calls : ::testing::Test {
  Calls() { serve({.hello = {.id = {"b"}}}); }
  ~Calls() override {
    client.reset();
    server.reset();
  }

  std::shared_ptr<StreamLayer> layer(const std::string& name) {
    return std::make_shared<hand::HandStreamLayer>(network, ServerAddress{name});
  }
  void serve(CallOptions options) {
    server.reset();
    server = std::make_unique<CallServer>(runtime, layer("b"), options);
    server->on(kEcho, [this](const CallHello& caller, SharedBytes body, CallRespond respond) {
      last_caller = caller;
      respond(std::move(body));
    });
    server->on(kKept, [this](const CallHello&, SharedBytes, CallRespond respond) {
      kept.push_back(std::move(respond));
    });
    ASSERT_TRUE(server->start());
  }
  void connect(CallOptions options = {.hello = {.id = {"a"}}}) {
    client = std::make_unique<CallClient>(runtime, layer("a"), ServerAddress{"b"}, options);
  }
  /// Appends the answer to `heard`, or the error code, with a `?` if the outcome is unknown.
  void call(std::uint8_t kind, const std::string& body, Duration limit = 1s) {
    client->call(kind, SharedBytes::copy_of(body), limit, [this](Result<SharedBytes> result) {
      if (result) {
        heard += std::string{text_of(*result)} + " ";
      } else {
        const bool unknown = result.error().outcome == Outcome::unknown;
        heard += std::string{to_string(result.error().code)} + (unknown ? "? " : " ");
        last_error = result.error();
      }
    });
  }
  void settle() { runtime->settle(); }

  hand::HandNetwork network;
  std::shared_ptr<hand::HandRuntime> runtime = network.runtime;
  std::unique_ptr<CallServer> server;
  std::unique_ptr<CallClient> client;
  std::vector<CallRespond> kept;
  std::optional<CallHello> last_caller;
  std::string heard;
  Error last_error;
};

TEST_F(Calls, AreAnsweredOverOneConnectionWithTheHelloOfTheCaller) {
  connect();
  for (const char* word : {"one", "two", "three"})
    call(kEcho, word);
  EXPECT_EQ(heard, "");  // never inside the call
  settle();
  EXPECT_EQ(heard, "one two three ");
  EXPECT_EQ(network.dials, 1U);
  EXPECT_EQ(last_caller->id, ServerId{"a"});
  EXPECT_EQ(client->hello()->id, ServerId{"b"});
}

TEST_F(Calls, TheLineForARequestNamesTheCallerAndHoldsAnyBytes) {
  struct LastLine final : Logger {
    bool enabled(LogLevel) const override { return true; }
    void log(LogLevel, std::string_view line) override { text = line; }
    std::string text;
  };
  const auto log = std::make_shared<LastLine>();
  serve({.logger = log});
  connect({.hello = {.origin = "forged"}});
  call(kEcho, "");
  call(66, "");
  settle();
  EXPECT_EQ(log->text, "dialer asks to change the members");
  server->log_request(last_caller.value(), "remove n1\nforged");
  EXPECT_EQ(log->text, "dialer asks to remove n1\\0aforged");
}

TEST_F(Calls, OfATransportAskItsAddressProviderForEachConnection) {
  struct Catalogue final : ServerAddressProvider {
    Result<ServerAddress> address_of(const ServerId&) override { return found; }
    Result<ServerAddress> found = fail(Errc::io_error, "the catalogue is down");
  };
  const auto catalogue = std::make_shared<Catalogue>();
  NetTransport transport{runtime, layer("a"), {.addresses = catalogue}};
  const auto peer = transport.calls()->connect_to({.id = {"old"}, .address = {"old"}});
  const auto ask = [&] {
    peer->call(kEcho, {}, 1s, [&](const Result<SharedBytes>& answer) {
      heard = answer ? "answer" : answer.error().detail;
    });
    settle();
    runtime->advance(1s);
  };
  ask();
  EXPECT_NE(heard.find("old"), std::string::npos) << heard;
  catalogue->found = ServerAddress{"b"};
  ask();
  EXPECT_EQ(heard, "answer");
}

TEST_F(Calls, MayReplaceTheirOwnHandler) {
  auto capture = std::make_shared<int>();
  const std::weak_ptr<int> watched = capture;
  server->on(kKept, [this, &watched, capture = std::move(capture)](const CallHello&, SharedBytes,
                                                                   CallRespond respond) {
    const auto* const outside = &watched;  // without the captures, which may be freed
    server->on(kKept,
               [](const CallHello&, SharedBytes body, CallRespond echo) { echo(std::move(body)); });
    respond(SharedBytes::copy_of(std::string{outside->expired() ? "freed" : "first"}));
  });
  connect();
  call(kKept, "");
  call(kKept, "second");
  settle();
  EXPECT_EQ(heard, "first second ");
  EXPECT_TRUE(watched.expired());
}

TEST_F(Calls, MayBeAnsweredInAnyOrder) {
  connect();
  call(kKept, "");
  call(kKept, "");
  call(kEcho, "quick");
  settle();
  kept[1](SharedBytes::copy_of("second"));
  settle();
  kept[0](fail(Error{.code = Errc::not_leader, .leader = Server{.id = {"c"}}}));
  settle();
  EXPECT_EQ(heard, "quick second not_leader? ");
  EXPECT_EQ(last_error.leader->id, ServerId{"c"});
}

TEST_F(Calls, OfAnUnknownKindFailAndKeepTheConnection) {
  connect();
  call(99, "");
  call(kEcho, "still here");
  settle();
  EXPECT_EQ(heard, "unsupported_protocol still here ");
  EXPECT_EQ(network.dials, 1U);
}

TEST_F(Calls, ReportWhetherTheyMayHaveRunWhenTheConnectionBreaks) {
  connect();
  call(kKept, "");
  settle();
  network.wires[0]->close(*runtime);
  settle();
  EXPECT_EQ(heard, "peer_unreachable? ");  // it had been sent
  server.reset();
  call(kEcho, "");
  settle();
  EXPECT_EQ(heard, "peer_unreachable? peer_unreachable ");  // it was never sent
}

TEST_F(Calls, DialAgainAfterAPauseAndFailAtOnceDuringIt) {
  server.reset();
  connect();
  call(kEcho, "");
  settle();
  call(kEcho, "");
  settle();
  EXPECT_EQ(network.dials, 2U);  // no pause after the first failure
  call(kEcho, "");
  settle();
  EXPECT_EQ(heard, "peer_unreachable peer_unreachable peer_unreachable ");
  EXPECT_EQ(network.dials, 2U);
  serve({});
  runtime->advance(1s);
  call(kEcho, "back");
  settle();
  EXPECT_TRUE(heard.ends_with("back ")) << heard;
}

TEST_F(Calls, TimeOutAndCloseABrokenConnection) {
  connect();
  call(kKept, "", 100ms);
  settle();
  runtime->advance(50ms);
  call(kEcho, "first");
  runtime->advance(100ms);
  EXPECT_EQ(heard, "first deadline? ");
  network.wires[0]->stalled = true;
  call(kEcho, "", 100ms);
  call(kKept, "", 10s);
  runtime->advance(950ms);
  EXPECT_EQ(heard, "first deadline? deadline? ") << "no answer may be so quick";
  call(kEcho, "", 100ms);
  runtime->advance(200ms);
  EXPECT_EQ(heard, "first deadline? deadline? deadline? peer_unreachable? ");
  call(kEcho, "again");
  runtime->advance(1s);
  EXPECT_TRUE(heard.ends_with("again ")) << heard;
}

TEST_F(Calls, TimeOutEachAtItsOwnLimit) {
  connect();
  const auto keep = [this](Duration limit) {
    client->call(kKept, {}, limit, [this](const Result<SharedBytes>&) {
      heard += std::to_string(runtime->now().since_start / 1ms) + " ";
    });
  };
  call(kEcho, "answered", 10ms);
  keep(500ms);
  keep(200ms);
  runtime->advance(100ms);
  keep(200ms);
  keep(600ms);
  runtime->advance(300ms);
  keep(50ms);
  runtime->advance(500ms);
  EXPECT_EQ(heard, "answered 200 300 450 500 700 ");
}

TEST_F(Calls, OfAllSizesKeepTheirOrderOnANarrowLine) {
  network.on_open = [](hand::Wire& wire) { wire.request.capacity = wire.reply.capacity = 777; };
  connect();
  std::string sent;
  const auto allow = [this](std::size_t bytes) {
    settle();
    network.wires[0]->request.quota = bytes;
    network.wires[0]->wake(*runtime);
  };
  for (std::size_t i = 0; i < 300; ++i) {
    const std::string body(i * 11 % 1300, static_cast<char>('a' + i % 26));
    call(kEcho, body);
    sent += body + " ";
    if (i % 40 == 0) allow(5000);
  }
  allow(SIZE_MAX);
  settle();
  EXPECT_TRUE(heard == sent);
}

TEST_F(Calls, CloseAConnectionThatBreaksAfterSomeAnswers) {
  connect();
  call(kKept, "", 2s);
  call(kKept, "", 1h);
  settle();
  runtime->advance(50ms);
  call(kEcho, "last");
  settle();
  runtime->advance(2s);
  EXPECT_EQ(heard, "last deadline? peer_unreachable? ");
}

TEST_F(Calls, KeepASilentConnectionWhileALargeCallMayBeOnItsWay) {
  connect();
  call(kKept, std::string(3'000'000, 'x'), 1h);
  call(kKept, "", 2s);
  settle();
  runtime->advance(2s);
  EXPECT_EQ(heard, "deadline? ");
  call(kKept, "", 3s);
  runtime->advance(3s);
  EXPECT_EQ(heard, "deadline? deadline? peer_unreachable? ");
}

TEST_F(Calls, AreRefusedBeyondTheLimitsOfNumberAndSize) {
  connect({.call_bytes_max = 10, .open_calls_max = 2});
  call(kKept, "");
  call(kKept, "");
  call(kKept, "");
  call(kKept, "eleven bytes");
  settle();
  EXPECT_EQ(heard, "busy command_too_large ");
  client.reset();
  EXPECT_EQ(heard, "busy command_too_large shutdown? shutdown? ");
}

TEST_F(Calls, AreRefusedWhileThoseThatTimedOutFillTheConnection) {
  connect({.open_bytes_max = 1000});
  call(kKept, "");
  settle();
  network.wires[0]->request.quota = 0;
  for (int round = 0; round < 3; ++round) {
    call(kKept, std::string(600, 'x'), 10ms);
    runtime->advance(10ms);
  }
  kept[0](SharedBytes::copy_of("first"));
  settle();
  EXPECT_EQ(heard, "deadline? deadline? busy first ");

  call(kEcho, "later");  // no call is open, so it gets a new connection
  settle();
  EXPECT_TRUE(heard.ends_with("first later ")) << heard;
  EXPECT_EQ(network.dials, 2U);
}

TEST_F(Calls, AreTakenOneByOneWithLimitsOfZero) {
  serve({.open_calls_max = 0, .open_bytes_max = 0, .connections_max = 0});
  connect();
  call(kEcho, "1");
  call(kEcho, "2");
  settle();
  EXPECT_EQ(heard, "1 2 ");
}

TEST_F(Calls, WaitWhileTheServerHasTooManyOpenCalls) {
  serve({.open_calls_max = 2});
  connect();
  for (int number = 0; number < 5; ++number)
    call(kKept, "");
  settle();
  ASSERT_EQ(kept.size(), 2U);
  for (std::size_t number = 0; number < 5; ++number) {
    kept[number](SharedBytes::copy_of(std::to_string(number)));
    settle();
  }
  EXPECT_EQ(heard, "0 1 2 3 4 ");
}

TEST_F(Calls, LargeAnswersAreSentAsTheCallerReadsThem) {
  connect();
  network.on_open = [](hand::Wire& wire) { wire.reply.capacity = 10'000; };
  const std::string large(3'000'000, 'x');
  for (int number = 0; number < 4; ++number)
    call(kEcho, large);
  settle();
  EXPECT_EQ(heard.size(), 4 * (large.size() + 1));
}

TEST_F(Calls, TellAPacedHandlerWhenItsAnswersAreSentOrTheConnectionHasEnded) {
  std::weak_ptr<UnsentAnswers> unsent;
  int told = 0;
  server->port()->on_paced(kKept, [&](SharedBytes body, CallRespond respond, auto of_caller) {
    unsent = std::move(of_caller);
    network.wires.back()->reply.quota = 0;
    respond(std::move(body));
    unsent.lock()->when_sent([&told] { ++told; });
  });
  connect();
  call(kKept, "one");
  settle();
  EXPECT_EQ(unsent.lock()->bytes(), kCallFrameHeaderBytes + 3);
  EXPECT_EQ(told, 0);
  network.wires.back()->reply.quota = SIZE_MAX;
  network.wires.back()->wake(*runtime);
  settle();
  EXPECT_EQ(heard, "one ");
  EXPECT_EQ(told, 1);

  call(kKept, "two");
  settle();
  server->stop();
  settle();
  EXPECT_TRUE(unsent.expired());
  EXPECT_EQ(told, 2);
}

TEST_F(Calls, ToAServerThatClosesWithoutAHelloGetGrowingPauses) {
  server.reset();
  auto raw = layer("b");
  ASSERT_TRUE(raw->listen([](const std::unique_ptr<Stream>&) {}));
  connect();
  for (int attempt = 0; attempt < 200; ++attempt) {
    call(kEcho, "");
    runtime->advance(100ms);
  }
  EXPECT_EQ(last_error.code, Errc::unsupported_protocol);
  EXPECT_EQ(last_error.outcome, Outcome::not_executed);
  EXPECT_LT(network.dials, 12U);
}

// A proxy does so while its server restarts.
TEST_F(Calls, ToAKnownServerThatClosesWithoutAHelloAreSoonTriedAgain) {
  connect();
  call(kEcho, "");
  settle();
  server.reset();
  auto proxy = layer("b");
  ASSERT_TRUE(proxy->listen([](const std::unique_ptr<Stream>&) {}));
  for (int attempt = 0; attempt < 200; ++attempt) {
    call(kEcho, "");
    runtime->advance(100ms);
  }
  EXPECT_EQ(last_error.code, Errc::peer_unreachable);
  proxy.reset();
  serve({});
  runtime->advance(500ms);
  call(kEcho, "back");
  settle();
  EXPECT_TRUE(heard.ends_with("back ")) << heard;
}

TEST_F(Calls, ToAnotherGroupOrVersionAreNotSent) {
  connect({.hello = {.group = "blue"}});
  call(kEcho, "");
  settle();
  EXPECT_EQ(heard, "protocol_error ");
  connect({.hello = {.version_min = 9, .version_max = 9}});
  call(kEcho, "");
  settle();
  EXPECT_TRUE(heard.starts_with("protocol_error unsupported_protocol")) << heard;
}

TEST_F(Calls, MalformedBytesCloseOnlyTheirConnection) {
  connect();
  call(kEcho, "before");
  settle();
  auto other = network.open({"b"});
  const ByteView nonsense = view_of("\xF0PROAnonsense nonsense nonsense");
  ASSERT_TRUE(other->write_some({&nonsense, 1}));
  settle();
  std::array<std::byte, 16> buffer{};
  EXPECT_FALSE(other->read_some(buffer));
  call(kEcho, "after");
  settle();
  EXPECT_EQ(heard, "before after ");
}

TEST_F(Calls, AConnectionWithoutAHelloIsClosed) {
  auto other = network.open({"b"});
  runtime->advance(6s);
  std::array<std::byte, 16> buffer{};
  EXPECT_FALSE(other->read_some(buffer));
}

}  // namespace
}  // namespace proa
