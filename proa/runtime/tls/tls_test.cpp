#include "proa/runtime/tls.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <filesystem>
#include <future>
#include <string>
#include <tuple>

#include "proa/base/host_port.hpp"
#include "proa/runtime/tcp.hpp"
#include "proa/runtime/tls/tls_fixture.hpp"

// Who may connect to whom, and what each side says otherwise.

namespace proa {
namespace {

namespace asio = boost::asio;
using testing::AllOf;
using testing::HasSubstr;

// A server may have just one file left when its first peer connects.
TEST_F(Tls, OpensOnlyTheSocketsForItsFirstConnection) {
  const auto open_files = [] {
    return std::distance(std::filesystem::directory_iterator{"/proc/self/fd"}, {});
  };
  TlsOptions options = tls_files_of_n1_;
  options.reload_every = kDay;  // a read opens files too
  layer_ = layer_with(options);
  const auto before = open_files();
  connect();
  EXPECT_EQ(open_files(), before + 2);
}

// ---- Certificates of the accepting side ----

TEST_F(Tls, RefusesAServerOfAnotherCa) {
  const std::string why = refusal_of_server(other_ca_, {.name = "n1", .hosts = {"127.0.0.1"}});
  EXPECT_THAT(why, AllOf(HasSubstr("'n1' is not signed by a CA in "), HasSubstr("n2/ca.crt")));
  log_->wait_for("the other side does not know the CA that signed the certificate of this one");
}

TEST_F(Tls, RefusesAServerWithTheNameOfAnother) {
  const std::string why = refusal_of_server(ca_, {.name = "n3", .hosts = {"10.0.0.3", "::1"}});
  EXPECT_THAT(why, HasSubstr("'n3' is for n3, 10.0.0.3, ::1 and not for 127.0.0.1"));
  log_->wait_for("the other side refuses the certificate of this one; its log has the reason");
}

TEST_F(Tls, RefusesAServerWhoseCertificateExpiredOrIsNotYetValid) {
  CertificateOptions certificate{
      .name = "n1", .hosts = {"127.0.0.1"}, .valid_from = -2 * kDay, .valid_until = -1 * kDay};
  EXPECT_THAT(refusal_of_server(ca_, certificate), HasSubstr("'n1' expired on "));
  log_->wait_for("the other side finds the certificate of this one expired");

  certificate.valid_from = kDay;
  certificate.valid_until = 2 * kDay;
  EXPECT_THAT(refusal_of_server(ca_, certificate), HasSubstr("'n1' is not valid before "));
}

TEST_F(Tls, AcceptsTheNameOfAllServersInPlaceOfTheirAddress) {
  for (const bool has_name : {true, false}) {
    const CertificateOptions certificate{.name = "n1",
                                         .hosts = {has_name ? "cluster.example" : "127.0.0.1"}};
    TlsOptions options = files_.write("n1", ca_, certificate);
    options.server_name = "cluster.example";
    layer_ = layer_with(options);
    if (has_name) {
      connect();
    } else {
      listen();
      EXPECT_THAT(dial_error(layer_->local_address().value).detail,
                  HasSubstr("is for n1, 127.0.0.1 and not for cluster.example"));
    }
    on_loop([this] {
      client_.reset();
      server_.reset();
    });
  }
}

TEST_F(Tls, TrustsACaThatIsNoRootAndNotTheOthersOfItsRoot) {
  const CertifiedKey ours = make_intermediate_ca(ca_, {.name = "ours"});
  const CertifiedKey theirs = make_intermediate_ca(ca_, {.name = "theirs"});
  layer_ = layer_with(files_.write("n1", ours, {.name = "n1", .hosts = {"127.0.0.1"}}));
  connect();
  dialler_ = layer_with(files_.write("n2", theirs, {.name = "n2"}));
  EXPECT_THAT(dial_error(layer_->local_address().value).detail,
              HasSubstr("'n1' is not signed by a CA in "));
}

/// Takes each address for that of `to`.
class Redirecting final : public StreamLayer {
 public:
  Redirecting(std::unique_ptr<StreamLayer> tcp, ServerAddress to)
      : tcp_(std::move(tcp)), to_(std::move(to)) {}
  Result<void> listen(Fn<void(std::unique_ptr<Stream>)> accepted) override {
    return tcp_->listen(std::move(accepted));
  }
  void stop_listening() override { tcp_->stop_listening(); }
  ServerAddress local_address() const override { return tcp_->local_address(); }
  std::unique_ptr<Dialing> dial(const ServerAddress& /*address*/, Duration limit,
                                Fn<void(Result<std::unique_ptr<Stream>>)> done) override {
    return tcp_->dial(to_, limit, std::move(done));
  }

 private:
  std::unique_ptr<StreamLayer> tcp_;
  ServerAddress to_;
};

TEST_F(Tls, AsksForTheNameOfAllServersIfAnAddressHasNoHost) {
  layer_ = layer_with(good("n1"));
  listen();
  const auto below = std::make_shared<Redirecting>(tcp_stream_layer(runtime_, {}).value(),
                                                   layer_->local_address());
  dialler_ = tls_stream_layer(runtime_, below, good("n2")).value();
  EXPECT_THAT(dial_error("/run/n1.sock").detail, HasSubstr("set TlsOptions::server_name"));
}

// ---- Certificates of the dialling side ----

TEST_F(Tls, RefusesAClientOfAnotherCa) {
  EXPECT_THAT(refusal_of_client(other_ca_, {.name = "n2"}),
              HasSubstr("the other side does not know the CA that signed the certificate"));
  log_->wait_for("'n2' is not signed by a CA in ");
}

TEST_F(Tls, RefusesAClientWhoseCertificateExpired) {
  EXPECT_THAT(
      refusal_of_client(ca_, {.name = "n2", .valid_from = -2 * kDay, .valid_until = -1 * kDay}),
      HasSubstr("the other side finds the certificate of this one expired"));
  log_->wait_for("'n2' expired on ");
}

TEST_F(Tls, EscapesAndShortensTheNamesInARefusedCertificate) {
  const auto refusal_of = [this](const std::string& name) {
    const TlsOptions files = good("n1");
    const CertifiedKey made = make_server_certificate(ca_, {.name = "n1"}).value();
    TlsTestFiles::put(files.certificate_file, signed_again(made, ca_, name).certificate);
    TlsTestFiles::put(files.key_file, made.key);
    layer_ = layer_with(files);
    listen();
    return dial_error(layer_->local_address().value).detail;
  };
  EXPECT_THAT(refusal_of("a\nb\x1b[2J"), HasSubstr(R"('a\0Ab\1B[2J' is for a\0Ab\1B[2J and not)"));
  EXPECT_THAT(refusal_of("\xc2\x9b"), HasSubstr(R"('\C2\9B' is for \C3\82\C2\9B and not)"));
  const std::string shown = std::string(255, 'x') + "...";
  EXPECT_THAT(refusal_of(std::string(9000, 'x')),
              HasSubstr("'" + shown + "' is for " + shown + " and not"));
}

// ---- Others than Proa ----

/// Connects as a program with OpenSSL does. Returns the protocol that both sides agreed on.
std::string protocol_with(const std::string& address, asio::ssl::context& context) {
  const HostPort at = parse_host_port(address).value();
  asio::io_context io;
  asio::ssl::stream<asio::ip::tcp::socket> stream{io, context};
  stream.next_layer().connect({asio::ip::make_address(at.host), at.port});
  boost::system::error_code error;
  std::ignore = stream.handshake(asio::ssl::stream_base::client, error);
  if (error) return error.message();
  return ::SSL_get_version(stream.native_handle());
}

TEST_F(Tls, RefusesAClientWithoutACertificate) {
  layer_ = layer_with(good("n1"));
  listen();
  asio::ssl::context context{asio::ssl::context::tls_client};
  EXPECT_EQ(protocol_with(layer_->local_address().value, context), "TLSv1.3");
  log_->wait_for("it showed no certificate");
}

TEST_F(Tls, ARefusedClientCannotAddALineToTheLog) {
  layer_ = layer_with(good("n1"));
  listen();
  const CertifiedKey made = signed_again(other_ca_, other_ca_, "n2\nforged");
  asio::ssl::context context{asio::ssl::context::tls_client};
  context.use_certificate_chain(asio::buffer(made.certificate));
  context.use_private_key(asio::buffer(made.key), asio::ssl::context::pem);
  EXPECT_EQ(protocol_with(layer_->local_address().value, context), "TLSv1.3");
  EXPECT_THAT(log_->wait_for("is not signed by a CA in "), HasSubstr(R"('n2\0Aforged')"));
}

TEST_F(Tls, AcceptsTls12AndNothingOlder) {
  const TlsOptions files = good("n1");
  layer_ = layer_with(files);
  listen();
  asio::ssl::context context{asio::ssl::context::tls_client};
  context.use_certificate_chain_file(files.certificate_file);
  context.use_private_key_file(files.key_file, asio::ssl::context::pem);
  ::SSL_CTX_set_max_proto_version(context.native_handle(), TLS1_2_VERSION);
  EXPECT_EQ(protocol_with(layer_->local_address().value, context), "TLSv1.2");
  accepted_.get_future().wait();

  ::SSL_CTX_set_min_proto_version(context.native_handle(), TLS1_1_VERSION);
  ::SSL_CTX_set_max_proto_version(context.native_handle(), TLS1_1_VERSION);
  ::SSL_CTX_set_cipher_list(context.native_handle(), "ALL:@SECLEVEL=0");
  EXPECT_THAT(protocol_with(layer_->local_address().value, context), HasSubstr("protocol version"));
  log_->wait_for("the two sides have no version of TLS in common");
}

TEST_F(Tls, SaysThatTheOtherSideHasNoTls) {
  layer_ = layer_with(good("n1"));
  dialler_ = tcp_stream_layer(runtime_, {}).value();
  listen();
  std::promise<void> connected;
  on_loop([&, this] {
    dialing_ = dialler_->dial(layer_->local_address(), kLong, [&, this](auto stream) {
      client_ = std::move(stream).value();
      const std::array<ByteView, 1> request{view_of("a request without encryption")};
      ASSERT_TRUE(client_->write_some(request));
      connected.set_value();
    });
  });
  connected.get_future().wait();
  log_->wait_for("it does not speak TLS; turn TLS on there");
  EXPECT_TRUE(read(*client_, 1000).second);  // the connection is closed
}

TEST_F(Tls, ADialToAServerWithoutTlsFails) {
  layer_ = tcp_stream_layer(runtime_, {}).value();
  dialler_ = layer_with(good("n2"));
  on_loop([this] { ASSERT_TRUE(layer_->listen([](const std::unique_ptr<Stream>&) {})); });
  EXPECT_THAT(dial_error(layer_->local_address().value).detail,
              HasSubstr("during the TLS handshake; does it use TLS?"));
}

TEST_F(Tls, AHandshakeEndsAtTheLimitOfTheDial) {
  layer_ = tcp_stream_layer(runtime_, {}).value();  // it does not accept
  dialler_ = layer_with(good("n2"));
  EXPECT_THAT(dial_error(layer_->local_address().value, std::chrono::milliseconds{50}).detail,
              HasSubstr("the handshake took too long"));
}

TEST(Certificates, HaveOnlyNamesThatAHostCanHave) {
  const CertifiedKey ca = make_ca({.name = "the cluster"}).value();
  for (const char* host : {"", "a,IP:10.0.0.1", "a b", "*"}) {
    const auto made = make_server_certificate(ca, {.name = "n1", .hosts = {host}});
    ASSERT_FALSE(made) << host;
    EXPECT_EQ(made.error().code, Errc::invalid_config);
  }
  EXPECT_FALSE(make_server_certificate(ca, {.name = std::string(65, 'n')}));
  EXPECT_FALSE(
      make_server_certificate({.certificate = ca.certificate, .key = "none"}, {.name = "n"}));
}

}  // namespace
}  // namespace proa
