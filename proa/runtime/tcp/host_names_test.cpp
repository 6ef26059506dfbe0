#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "proa/runtime/loop/host_resolver.hpp"
#include "proa/runtime/tcp.hpp"
#include "proa/runtime/tcp/full_port_test.hpp"
#include "proa/runtime/tcp/name_service_test.hpp"

// Host names of peers. The name service is replaced: names that end in ".silent" get no answer
// until the test releases them, those that end in ".moves" lead where a test says, and those that
// end in ".here" are this machine. "A+B" has the addresses A and B.

// A name of its own in C++, since the header of the system names the parameters differently.
extern "C" int answered_getaddrinfo(const char* host, const char* port, const addrinfo* hints,
                                    addrinfo** found) asm("getaddrinfo");
extern "C" int answered_getaddrinfo(const char* host, const char* port, const addrinfo* hints,
                                    addrinfo** found) {
  static const auto system =
      reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  const std::string_view name = host == nullptr ? "" : host;
  if (name.ends_with(".silent")) {
    proa::detail::NameService::get().wait_for_release();
    return EAI_AGAIN;
  }
  if (name.ends_with(".moves")) {
    return system(proa::detail::NameService::get().look_up_moving().c_str(), port, hints, found);
  }
  if (const std::size_t plus = name.find('+'); plus != std::string_view::npos) {
    const int failed = system(std::string{name.substr(0, plus)}.c_str(), port, hints, found);
    return failed != 0 ? failed : system(host + plus + 1, port, hints, &(*found)->ai_next);
  }
  return system(name.ends_with(".here") ? "127.0.0.1" : host, port, hints, found);
}

namespace proa {
namespace {

using detail::NameService;

constexpr Duration kLookupWaitMax = std::chrono::seconds{20};  // never reached in a healthy run

class HostNames : public testing::Test {
 protected:
  void SetUp() override {
    NameService::get().release(false);
    const std::string address = layer_->local_address().value;
    port_ = address.substr(address.rfind(':'));
  }
  void TearDown() override {
    NameService::get().release(true);
    on_loop([this] {
      dialings_.clear();
      layer_.reset();
    });
  }
  void on_loop(Fn<void()> task) { runtime_->run_on_loop(task); }

  /// Whether the dial connects.
  std::future<bool> dial(const std::string& host) {
    auto connected = std::make_shared<std::promise<bool>>();
    on_loop([&, this] {
      dialings_.push_back(layer_->dial({host + port_}, kLookupWaitMax, [connected](auto stream) {
        connected->set_value(stream.has_value());
      }));
    });
    return connected->get_future();
  }

  std::shared_ptr<AsioRuntime> runtime_ = make_runtime().value();
  std::unique_ptr<StreamLayer> layer_ = tcp_stream_layer(runtime_, {}).value();
  std::string port_;
  std::vector<std::unique_ptr<Dialing>> dialings_;
};

TEST_F(HostNames, ASilentOneDelaysNoOther) {
  auto silent = dial("a.silent");
  NameService::get().wait_until_asked(1);
  EXPECT_TRUE(dial("b.here").get());

  NameService::get().release(true);
  EXPECT_FALSE(silent.get());
}

// A dead member is dialed again and again. Its lookups must not use up all places.
TEST_F(HostNames, AreLookedUpOnceForSeveralDials) {
  auto first = dial("a.silent");
  auto second = dial("a.silent");
  auto other = dial("b.silent");
  NameService::get().wait_until_asked(2);

  NameService::get().release(true);
  EXPECT_FALSE(first.get());
  EXPECT_FALSE(second.get());
  EXPECT_FALSE(other.get());
}

TEST_F(HostNames, WaitWhenTooManyAreLookedUp) {
  for (std::size_t number = 0; number < detail::HostResolver::kLookupsMax; ++number)
    dial(std::to_string(number) + ".silent");
  NameService::get().wait_until_asked(detail::HostResolver::kLookupsMax);
  auto waiting = dial("a.silent");
  auto next = dial("b.here");
  EXPECT_EQ(NameService::get().asked(), detail::HostResolver::kLookupsMax);

  NameService::get().release(true);
  EXPECT_FALSE(waiting.get());
  EXPECT_TRUE(next.get());
}

TEST_F(HostNames, WithASilentAddressAreReachedAtTheNextOne) {
  const FullPort silent{INADDR_LOOPBACK + 1,
                        static_cast<std::uint16_t>(std::stoi(port_.substr(1)))};
  EXPECT_TRUE(dial("127.0.0.2+127.0.0.1").get());
}

// No connection can be made to the second address, as to one of IPv6 on a machine without IPv6.
TEST_F(HostNames, WhoseAddressesAllFailHaveTheErrorOfTheFirst) {
  std::promise<std::string> why;
  on_loop([&, this] {
    dialings_.push_back(layer_->dial({"127.0.0.2+127.255.255.255" + port_}, kLookupWaitMax,
                                     [&](auto stream) { why.set_value(stream.error().detail); }));
  });
  const std::string detail = why.get_future().get();
  EXPECT_NE(detail.find("Connection refused"), std::string::npos) << detail;
}

// The thread of a lookup that gets no answer outlives the runtime.
TEST_F(HostNames, DoNotDelayTheEndOfTheRuntime) {
  dial("a.silent");
  NameService::get().wait_until_asked(1);
  on_loop([this] {
    dialings_.clear();
    layer_.reset();
  });
  runtime_.reset();
  runtime_ = make_runtime().value();  // for TearDown
}

}  // namespace
}  // namespace proa
