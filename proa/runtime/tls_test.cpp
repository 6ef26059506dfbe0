#include "proa/runtime/tls.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <condition_variable>
#include <filesystem>
#include <future>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>

#include "proa/base/host_port.hpp"
#include "proa/runtime/detail/stream_fixture.hpp"
#include "proa/runtime/detail/tls_test_files.hpp"
#include "proa/runtime/tcp.hpp"

// Who may connect to whom, and what each side says otherwise.

namespace proa {
namespace {

namespace asio = boost::asio;
using testing::AllOf;
using testing::HasSubstr;

constexpr Duration kDay = std::chrono::hours{24};

/// Lets a test wait for a line. Threads: any.
class AwaitedLog final : public Logger {
 public:
  bool enabled(LogLevel level) const override { return level >= LogLevel::info; }
  void log(LogLevel level, std::string_view text) override {
    if (!enabled(level)) return;
    const std::lock_guard lock(mutex_);
    text_.append(text).append("\n");
    changed_.notify_all();
  }
  void clear() {
    const std::lock_guard lock(mutex_);
    text_.clear();
  }
  /// All lines, once one of them contains `text`.
  std::string wait_for(const std::string& text) {
    std::unique_lock lock(mutex_);
    const bool found =
        changed_.wait_for(lock, kLong, [&] { return text_.find(text) != std::string::npos; });
    EXPECT_TRUE(found) << "no line with: " << text << "\n" << text_;
    return text_;
  }

 private:
  std::mutex mutex_;  ///< guards text_
  std::condition_variable changed_;
  std::string text_;
};

class Tls : public StreamPair {
 protected:
  Tls() { runtime_ = make_runtime({.logger = log_}).value(); }

  std::unique_ptr<StreamLayer> layer_with(const TlsOptions& options) {
    return tls_stream_layer(runtime_, tcp_stream_layer(runtime_, {}).value(), options).value();
  }
  TlsOptions good(const std::string& server) {
    return files_.write(server, ca_, {.name = server, .hosts = {"127.0.0.1"}});
  }
  void listen() {
    on_loop([this] {
      ASSERT_TRUE(layer_->listen([this](std::unique_ptr<Stream> stream) {
        server_ = std::move(stream);
        accepted_.set_value();
      }));
    });
  }
  /// Why n2 refuses a server n1 with this certificate.
  std::string refusal_of_server(const CertifiedKey& ca, const CertificateOptions& certificate) {
    layer_ = layer_with(files_.write("n1", ca, certificate));
    dialler_ = layer_with(good("n2"));
    listen();
    return dial_error(layer_->local_address().value).detail;
  }
  /// Connects n2, with this certificate, to n1. Returns the error at n2. It comes after the
  /// connection: in TLS 1.3 the accepting side is the last to verify.
  std::string refusal_of_client(const CertifiedKey& ca, const CertificateOptions& certificate) {
    layer_ = layer_with(good("n1"));
    TlsOptions options = files_.write("n2", ca, certificate);
    options.ca_file = tls_files_of_n1_.ca_file;
    dialler_ = layer_with(options);
    listen();
    std::promise<void> connected;
    on_loop([&, this] {
      dialing_ = dialler_->dial(layer_->local_address(), kLong, [&, this](auto stream) {
        client_ = std::move(stream).value();
        connected.set_value();
      });
    });
    connected.get_future().wait();
    return read(*client_, 1).second.value_or(Error{}).detail;
  }

  std::shared_ptr<AwaitedLog> log_ = std::make_shared<AwaitedLog>();
  TlsTestFiles files_;
  const CertifiedKey ca_ = make_ca({.name = "the cluster"}).value();
  const CertifiedKey other_ca_ = make_ca({.name = "others"}).value();
  const TlsOptions tls_files_of_n1_ = good("n1");
  std::promise<void> accepted_;
};

// A server may have just one file left when its first peer connects.
TEST_F(Tls, OpensOnlyTheSocketsForItsFirstConnection) {
  const auto open_files = [] {
    return std::distance(std::filesystem::directory_iterator{"/proc/self/fd"}, {});
  };
  layer_ = layer_with(tls_files_of_n1_);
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
  log_->wait_for("it does not speak TLS; use TLS on all servers or on none");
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

// ---- Files ----

TEST_F(Tls, NewConnectionsUseTheChangedFilesOnceTheyFitTogether) {
  const TlsOptions files = good("n1");
  layer_ = layer_with(files);
  connect();

  // The key is missing in between, as it is while the files are copied.
  const CertifiedKey next =
      make_server_certificate(ca_, {.name = "renewed", .hosts = {"10.0.0.1"}}).value();
  TlsTestFiles::put(files.certificate_file, next.certificate);
  EXPECT_THAT(log_->wait_for("the changed certificates cannot be used"),
              HasSubstr("tls.key is not the private key of "));
  EXPECT_EQ(dial_error(layer_->local_address().value).detail, "connected");

  TlsTestFiles::put(files.key_file, next.key);
  log_->wait_for("new connections use the changed ");
  EXPECT_THAT(dial_error(layer_->local_address().value).detail,
              HasSubstr("'renewed' is for renewed, 10.0.0.1 and not for 127.0.0.1"));

  on_loop([this] {
    const std::array<ByteView, 1> piece{view_of("still open")};
    ASSERT_TRUE(client_->write_some(piece));
  });
  EXPECT_EQ(read(*server_, 10).first, "still open");
}

TEST_F(Tls, WarnsBeforeTheCertificateExpires) {
  layer_ = layer_with(files_.write("n1", ca_, {.name = "n1", .valid_until = 13 * kDay}));
  log_->wait_for("n1/tls.crt expires on ");
}

TEST_F(Tls, WarnsBeforeACaOfTheCertificateExpires) {
  const CertifiedKey root = make_ca({.name = "root", .valid_until = 13 * kDay}).value();
  layer_ = layer_with(files_.write("n1", root, {.name = "n1"}));
  log_->wait_for("the CA 'root' of ");

  const CertifiedKey between = make_intermediate_ca(ca_, {.name = "between", .valid_until = kDay});
  const CertifiedKey own = make_server_certificate(between, {.name = "n2"}).value();
  const TlsOptions files = good("n2");
  TlsTestFiles::put(files.certificate_file, own.certificate + between.certificate);
  TlsTestFiles::put(files.key_file, own.key);
  dialler_ = layer_with(files);
  log_->wait_for("the CA 'between' of ");
}

TEST_F(Tls, KeepsItsCertificateIfTheChangedOneIsNotValidToday) {
  layer_ = layer_with(good("n1"));
  dialler_ = layer_with(good("n2"));
  files_.write("n1", ca_, {.name = "n1", .valid_from = -2 * kDay, .valid_until = -1 * kDay});
  files_.write("n2", ca_, {.name = "n2", .valid_from = kDay});
  log_->wait_for("n1/tls.crt is valid only from ");
  log_->wait_for("n2/tls.crt is valid only from ");
  connect();
}

TEST_F(Tls, KeepsItsCertificateUntilItsCaFileAcceptsTheChangedOne) {
  const TlsOptions files = good("n1");
  layer_ = layer_with(files);
  dialler_ = layer_with(good("n2"));
  const CertifiedKey next = make_server_certificate(other_ca_, {.name = "next"}).value();
  TlsTestFiles::put(files.certificate_file, next.certificate);
  TlsTestFiles::put(files.key_file, next.key);
  log_->wait_for("n1/tls.crt: the certificate 'next' is not signed by a CA in ");
  connect();

  TlsTestFiles::put(files.ca_file, ca_.certificate + other_ca_.certificate);
  log_->wait_for("new connections use the changed ");
}

TEST_F(Tls, KeepsItsCertificateIfTheChangedOneFailsAHandshake) {
  TlsOptions files = good("n1");
  files.server_name = "127.0.0.1";
  layer_ = layer_with(files);
  dialler_ = layer_with(good("n2"));
  connect();
  const auto replace = [&](CertifiedKey next, int added_cas, const std::string& line) {
    for (int added = 0; added < added_cas; ++added)
      next.certificate += other_ca_.certificate;  // about 380 bytes in a handshake
    TlsTestFiles::put(files.certificate_file, next.certificate);
    TlsTestFiles::put(files.key_file, next.key);
    log_->wait_for(line);
    EXPECT_EQ(dial_error(layer_->local_address().value).detail, "connected") << line;
  };
  const CertifiedKey next =
      make_server_certificate(ca_, {.name = "n1", .hosts = {"127.0.0.1"}}).value();
  const auto with_key_for = [&](const char* curve) {
    return signed_again({.certificate = next.certificate, .key = make_key_for(curve)}, ca_);
  };
  replace(next, 300, "tls.crt: a message of the handshake is too large");
  replace(next, 400, "tls.crt: the certificates of this side are too large");
  replace(with_key_for("secp256k1"), 0, "tls.crt: no shared cipher; ");
  replace(make_server_certificate(ca_, {.name = "n3"}).value(), 0, "and not for 127.0.0.1");
  replace(with_key_for("P-384"), 240, "new connections use the changed ");
}

TEST_F(Tls, TakesAnyCertificateInPlaceOfOneThatFailsAHandshake) {
  TlsOptions files = good("n1");
  files.server_name = "only-the-others";
  layer_ = layer_with(files);
  good("n1");
  EXPECT_THAT(
      log_->wait_for("new connections use the changed "),
      HasSubstr("tls.crt still fails a handshake with itself: the certificate 'n1' is for"));
}

TEST_F(Tls, TakesANewCaInThreeSteps) {
  const TlsOptions files = good("n1");
  layer_ = layer_with(files);
  const auto wait_until_used = [this] {
    log_->wait_for("new connections use the changed ");
    log_->clear();
  };
  TlsTestFiles::put(files.ca_file, ca_.certificate + other_ca_.certificate);
  wait_until_used();
  const CertifiedKey next =
      make_server_certificate(other_ca_, {.name = "n1", .hosts = {"127.0.0.1"}}).value();
  TlsTestFiles::put(files.certificate_file, next.certificate);
  TlsTestFiles::put(files.key_file, next.key);
  wait_until_used();
  TlsTestFiles::put(files.ca_file, other_ca_.certificate);
  wait_until_used();
  dialler_ = layer_with(files_.write("n2", other_ca_, {.name = "n2"}));
  connect();
}

TEST_F(Tls, FilesThatCannotBeUsedAreNamed) {
  const auto why = [this](const TlsOptions& options) {
    const auto layer = tls_stream_layer(runtime_, tcp_stream_layer(runtime_, {}).value(), options);
    return layer ? std::string{"no error"} : to_string(layer.error());
  };
  TlsOptions files = good("n1");
  files.ca_file = files.key_file;
  EXPECT_THAT(why(files), AllOf(HasSubstr("invalid_config"), HasSubstr("n1/tls.key holds no")));
  files = good("n1");
  files.key_file += ".missing";
  EXPECT_THAT(why(files), AllOf(HasSubstr("io_error"), HasSubstr("n1/tls.key.missing")));
  files = good("n1");
  files.key_file = good("n2").key_file;
  EXPECT_THAT(why(files), HasSubstr("n2/tls.key is not the private key of "));
  files = good("n1");
  TlsTestFiles::put(files.key_file, make_ed25519_key());
  EXPECT_THAT(why(files), HasSubstr("n1/tls.key is not the private key of "));
  files = good("n1");
  TlsTestFiles::put(files.certificate_file, "");
  EXPECT_THAT(why(files), HasSubstr("n1/tls.crt holds no certificate"));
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

// Timers run in the order of their times, so the line of the test's timer comes first.
TEST_F(Tls, PausesBetweenTwoReadsOfItsFiles) {
  TlsOptions options = good("n1");
  options.reload_every = Duration{};
  on_loop([this] {
    runtime_->start_timer(runtime_->now() + std::chrono::milliseconds{99},
                          [log = log_] { log->log(LogLevel::info, "a pause has passed"); });
  });
  layer_ = layer_with(options);
  good("n1");
  const std::string lines = log_->wait_for("new connections use the changed");
  EXPECT_LT(lines.find("a pause has passed"), lines.find("new connections use the changed"));
}

}  // namespace
}  // namespace proa
