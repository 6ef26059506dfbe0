#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <future>
#include <string>

#include "proa/runtime/tcp_transport.hpp"
#include "proa/runtime/tls/tls_admission.hpp"
#include "proa/runtime/tls/tls_fixture.hpp"

// Which certificates of the right CA give access.

namespace proa {
namespace {

using detail::Admission;
using detail::CertifiedNames;
using testing::HasSubstr;

/// Each at the host with its name.
Configuration servers_named(std::initializer_list<std::string> names) {
  Configuration all;
  for (const std::string& name : names)
    all.servers.push_back({.id = {name + "#1f"}, .address = {name + ".Example.:7401"}});
  return all;
}

CertifiedNames for_host(const std::string& name) { return {.hosts = {name + ".example"}}; }

TEST(Admission, AMemberAdmitsMembersAndOperatorsButNotItsList) {
  Admission admission{servers_named({"a", "b", "removed"}), {"a.Example.:7401"}};
  admission.set_members({.configuration = servers_named({"a", "b", "added"}), .index = {5}});
  const auto admits = [&](const CertifiedNames& names) {
    return admission.admits(names, for_host("a"));
  };
  EXPECT_TRUE(admits(for_host("b")));
  EXPECT_TRUE(admits(for_host("added")));
  EXPECT_TRUE(admits({.hosts = {"alice", std::string{kOperatorHost}}}));
  EXPECT_FALSE(admits(for_host("removed")));
  EXPECT_FALSE(admits(for_host("*")));
  EXPECT_FALSE(admits({.shown = "b.example"}));
  EXPECT_FALSE(admits({.hosts = {"b"}}));  // another cluster may have a server with this name
  EXPECT_TRUE(admits({.hosts = {"b", "moved.example"}, .is_of_proa_ca = true}));
  EXPECT_FALSE(admits({.hosts = {"removed", "b.example"}, .is_of_proa_ca = true}));
}

TEST(Admission, AMemberIsAdmittedAtTheAddressInTheList) {
  Configuration listed = servers_named({"a", "b"});
  listed.servers[1].address = {"moved.example:7401"};
  Admission admission{listed, listed.servers[0].address};
  admission.set_members({.configuration = servers_named({"a", "b"}), .index = {1}});
  EXPECT_TRUE(admission.admits(for_host("moved"), for_host("a")));
}

TEST(Admission, ANewServerAdmitsItsListAlsoWhileItReadsOldConfigurations) {
  Admission admission{servers_named({"new", "leader"}), {"new.Example.:7401"}};
  EXPECT_FALSE(admission.admits(for_host("web"), for_host("new")));
  admission.set_members({.configuration = servers_named({"founder"}), .index = {1}});
  EXPECT_TRUE(admission.admits(for_host("leader"), for_host("new")));

  const Admission alone{servers_named({"new"}), {"new.Example.:7401"}};
  EXPECT_TRUE(alone.admits(for_host("leader"), for_host("new")));
}

TEST(Admission, AReportCountsOnlyWhileItIsNewer) {
  Admission admission{{}, {}};
  admission.set_members({.configuration = servers_named({"a"}), .index = {5}});
  admission.add_reported({.configuration = servers_named({"a", "b"}), .index = {4}});
  EXPECT_FALSE(admission.admits(for_host("b"), for_host("a")));
  admission.add_reported({.configuration = servers_named({"a", "b"}), .index = {6}});
  EXPECT_TRUE(admission.admits(for_host("b"), for_host("a")));
  admission.set_members({.configuration = servers_named({"a"}), .index = {7}});
  EXPECT_FALSE(admission.admits(for_host("b"), for_host("a")));
}

TEST(Admission, ARemovalThatHalfOfTheVotersLackDoesNotCount) {
  const Configuration before = servers_named({"a", "b", "c", "d", "removed"});
  Admission admission{{}, {}};
  admission.set_members({.configuration = servers_named({"a", "b", "c", "d"}), .index = {5}});
  admission.add_older(before.servers[1].address, before);
  admission.add_older(before.servers[4].address, before);
  EXPECT_FALSE(admission.admits(for_host("removed"), for_host("a")));
  admission.add_older(before.servers[2].address, before);
  EXPECT_TRUE(admission.admits(for_host("removed"), for_host("a")));
  admission.forget_older();
  EXPECT_FALSE(admission.admits(for_host("removed"), for_host("a")));
}

/// n1 accepts and n2 dials.
class TlsMembers : public Tls {
 protected:
  TlsMembers() {
    layer_ = layer_with(certified("n1"));
    dialler_ = layer_with(certified("n2"));
  }
  TlsOptions certified(const std::string& name) {
    return files_.write(name, proa_ca_, {.name = name, .hosts = {"127.0.0.1", "localhost."}});
  }
  void set_members(StreamLayer& of, std::uint64_t index, std::vector<Server> servers) {
    on_loop([&] { of.admit_members({.configuration = {std::move(servers)}, .index = {index}}); });
  }
  Server n1() const { return {.id = {"n1"}, .address = layer_->local_address()}; }
  Server n2() const { return {.id = {"n2"}, .address = dialler_->local_address()}; }

  /// Lets the layer send a byte on each connection that it accepts.
  void greet(StreamLayer& layer) {
    on_loop([&, this] {
      ASSERT_TRUE(layer.listen([this](std::unique_ptr<Stream> stream) {
        ASSERT_TRUE(stream->write_some(std::array{view_of("+")}));
        server_ = std::move(stream);
      }));
    });
  }
  /// The byte, or why there is none.
  std::string greeting(const ServerAddress& from) {
    std::promise<Result<std::unique_ptr<Stream>>> dialled;
    on_loop([&, this] {
      dialing_ =
          dialler_->dial(from, kLong, [&](auto made) { dialled.set_value(std::move(made)); });
    });
    auto stream = dialled.get_future().get();
    if (!stream) return stream.error().detail;
    on_loop([&, this] { client_ = *std::move(stream); });
    const auto [text, error] = read(*client_, 1);
    return error ? error->detail : text;
  }
  std::string greeting() { return greeting(layer_->local_address()); }

  const CertifiedKey proa_ca_ = make_ca({.name = std::string{kProaCaName}}).value();
};

TEST_F(TlsMembers, ARemovedServerLosesItsOpenConnectionsAndGetsNoNewOnes) {
  set_members(*layer_, 1, {n1(), n2()});
  greet(*layer_);
  ASSERT_EQ(greeting(), "+");
  on_loop([this] { EXPECT_THAT(server_->remote(), HasSubstr(" with the certificate 'n2'")); });

  set_members(*layer_, 2, {n1()});

  EXPECT_THAT(read(*server_, 1).second.value().detail, HasSubstr("is for no member"));
  EXPECT_THAT(greeting(), HasSubstr("knows no member with the certificate of this one"));
  log_->wait_for("'n2' is for n2, 127.0.0.1, localhost and for no member");
}

TEST_F(TlsMembers, ALayerOfTheUserNeedNotPassTheMembersOn) {
  const auto wrap = [this](const auto&, std::shared_ptr<StreamLayer> below) {
    return tls_stream_layer(runtime_, std::move(below), good("outer")).value();
  };
  const TcpPort port =
      open_server_port(runtime_, {.tls = certified("n1"), .wrap_streams = wrap}).value();
  set_members(*port.streams, 1, {n1()});
  greet(*port.streams);
  EXPECT_THAT(greeting(port.streams->local_address()), HasSubstr("knows no member"));
}

TEST_F(TlsMembers, AServerThatLagsLearnsOfANewMemberFromAnOldOne) {
  const auto old = layer_with(certified("n3"));
  const Server n3{.id = {"n3"}, .address = old->local_address()};
  set_members(*layer_, 1, {n1(), n3});
  set_members(*old, 2, {n1(), n3, n2()});
  greet(*layer_);
  greet(*old);

  EXPECT_THAT(greeting(), HasSubstr("knows no member"));
  int attempts = 0;
  while (attempts < 100 && greeting() != "+")
    ++attempts;
  EXPECT_LT(attempts, 100);
}

TEST_F(TlsMembers, AFormerLeaderAdmitsTheServerThatOnlyItsOwnLogRemoves) {
  const auto other = layer_with(certified("n3"));
  const Server n3{.id = {"n3"}, .address = other->local_address()};
  set_members(*layer_, 2, {n1(), n3});
  set_members(*other, 1, {n1(), n3, n2()});
  greet(*layer_);
  greet(*other);

  EXPECT_THAT(greeting(), HasSubstr("knows no member"));
  const Instant limit = runtime_->now() + kLong;
  while (greeting() != "+")
    ASSERT_LT(runtime_->now(), limit);
}

TEST_F(TlsMembers, AWildcardOrACommonNameIsNotTheNameOfAllServers) {
  TlsOptions own = files_.write("n1", ca_, {.name = "proa.svc.example"});
  own.server_name = "proa.svc.example";
  layer_ = layer_with(own);
  greet(*layer_);
  const auto greeting_for = [&, this](const std::string& name, bool has_hosts) {
    TlsOptions other = files_.write("n2", ca_, {.name = "n2"});
    other.server_name = own.server_name;
    const CertifiedKey made =
        signed_again(make_server_certificate(ca_, {.name = "n2"}).value(), ca_, name, has_hosts);
    TlsTestFiles::put(other.certificate_file, made.certificate);
    TlsTestFiles::put(other.key_file, made.key);
    dialler_ = layer_with(other);
    return greeting();
  };
  EXPECT_EQ(greeting_for("proa.svc.example", true), "+");
  EXPECT_THAT(greeting_for("*.svc.example", true), HasSubstr("refuses the certificate"));
  EXPECT_THAT(greeting_for("proa.svc.example", false), HasSubstr("refuses the certificate"));
}

TEST_F(TlsMembers, ANameMayEndWithADotAndIsSentWithoutIt) {
  TlsOptions options = certified("n2");
  options.server_name = "localhost.";
  dialler_ = layer_with(options);
  greet(*layer_);
  EXPECT_EQ(greeting(), "+");

  const auto plain = tcp_stream_layer(runtime_, {}).value();
  on_loop([&, this] {
    ASSERT_TRUE(plain->listen([this](std::unique_ptr<Stream> stream) {
      server_ = std::move(stream);
      accepted_.set_value();
    }));
    dialing_ = dialler_->dial(plain->local_address(), kLong, [](auto) {});
  });
  accepted_.get_future().wait();
  const std::string header = read(*server_, 5).first;  // of a record, which ends with its length
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(header[at]); };
  const std::string hello = read(*server_, (byte(3) * 256U) + byte(4)).first;
  EXPECT_THAT(hello, HasSubstr("\x09localhost"));
}

TEST_F(TlsMembers, OptionalTlsTalksToBothKindsAndEncryptsWhereItCan) {
  TlsOptions optional = certified("n2");
  optional.is_optional = true;
  dialler_ = layer_with(optional);
  greet(*layer_);
  EXPECT_EQ(greeting(), "+");

  // A wrong certificate must show while the cluster still runs without TLS.
  const auto foreign = layer_with(good("n3"));
  greet(*foreign);
  EXPECT_THAT(greeting(foreign->local_address()), HasSubstr("is not signed by a CA"));

  const auto plain = tcp_stream_layer(runtime_, {}).value();
  bool has_closed_one = false;
  on_loop([&, this] {
    ASSERT_TRUE(plain->listen([&, this](std::unique_ptr<Stream> stream) {
      if (!std::exchange(has_closed_one, true)) return;
      ASSERT_TRUE(stream->write_some(std::array{view_of("-")}));
      server_ = std::move(stream);
    }));
  });
  EXPECT_EQ(greeting(plain->local_address()), "-");
}

}  // namespace
}  // namespace proa
