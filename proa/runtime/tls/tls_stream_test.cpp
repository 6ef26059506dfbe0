#include "proa/runtime/tls/tls_stream.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/err.h>

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "proa/base/random.hpp"
#include "proa/runtime/tls/tls_credentials.hpp"
#include "proa/runtime/tls/tls_test_files.hpp"
#include "proa/transport/streams/hand_driven.hpp"

// What an encrypted stream does with the plain one below it.

namespace proa::detail {
namespace {

using testing::HasSubstr;

constexpr std::size_t kTurnBytes = TlsStream::kTurnBytesMax;

std::string numbers(std::size_t bytes) {
  std::string text;
  while (text.size() < bytes)
    text += std::to_string(text.size()) + " ";
  return text.substr(0, bytes);
}

Result<std::size_t> write(Stream& stream, std::string_view text) {
  return stream.write_some(std::array{view_of(text)});
}

/// The text of one read, or of its error.
std::string read(Stream& stream, std::size_t bytes_max) {
  std::string text(bytes_max, ' ');
  const Result<std::size_t> got = stream.read_some(std::as_writable_bytes(std::span{text}));
  return got ? text.substr(0, *got) : got.error().detail;
}

struct TlsStreams : testing::Test {
  TlsStreams() { connect(*ours); }

  std::shared_ptr<TlsCredentials> signed_by(const CertifiedKey& signer) {
    const TlsOptions options = files.write("n1", signer, {.name = "n1"});
    TlsTestFiles::put(options.ca_file, ca.certificate);
    return make_tls_credentials(options, read_tls_files(options).value()).value();
  }
  void begin(std::unique_ptr<TlsStream>& stream, TlsCredentials& credentials, TlsSide side) {
    stream = std::make_unique<TlsStream>(
        *runtime, std::make_unique<hand::HandStream>(runtime, wire, side == TlsSide::dials),
        std::make_unique<TlsEngine>(*credentials.context.native_handle(), side, TlsExpectation{}));
    stream->handshake([this, &stream](const Result<void>& result) {
      ++handshakes_ended;
      if (!result) stream.reset();
    });
  }
  void connect(TlsCredentials& of_client, hand::Wire line = {}) {
    wire = std::make_shared<hand::Wire>(std::move(line));
    handshakes_ended = 0;
    begin(client, of_client, TlsSide::dials);
    begin(server, *ours, TlsSide::accepts);
    runtime->settle();
    EXPECT_EQ(handshakes_ended, 2);
  }

  TlsTestFiles files;
  const CertifiedKey ca = make_ca({.name = "the cluster"}).value();
  std::shared_ptr<TlsCredentials> ours = signed_by(ca);
  std::shared_ptr<hand::HandRuntime> runtime = std::make_shared<hand::HandRuntime>();
  std::shared_ptr<hand::Wire> wire;
  std::unique_ptr<TlsStream> client;
  std::unique_ptr<TlsStream> server;
  int handshakes_ended = 0;
};

/// Moves a text in pieces of random sizes, with one read or write for each callback.
struct Transfer {
  std::size_t size() { return random.between(1, std::size_t{1} << random.below(19)); }
  void write_on() {
    std::vector<ByteView> pieces;
    for (std::size_t at = written; at < text.size() && pieces.size() < 9;
         at += pieces.back().size())
      pieces.push_back(view_of(std::string_view{text}.substr(at, size() - 1)));
    written += from.write_some(pieces).value();
    if (written < text.size()) from.when_writable([this] { write_on(); });
  }
  void read_on() {
    to.when_readable([this] {
      const std::string more = read(to, size());
      ASSERT_FALSE(more.empty());
      received += more;
      if (received.size() < text.size()) read_on();
    });
  }

  Stream& from;
  Stream& to;
  Random random;
  std::string text;
  std::size_t written = 0;
  std::string received = {};
};

TEST_F(TlsStreams, CarryAllBytesBothWaysOverALineOfAnyCapacity) {
  for (std::uint64_t seed = 0; seed < 48; ++seed) {
    Random random{seed};
    const std::size_t capacity = random.between(1, std::size_t{1} << (seed / 2));
    connect(*ours, {.request = {.capacity = capacity}, .reply = {.capacity = capacity}});
    const std::string text = numbers(std::min(capacity * 5000, kTurnBytes + 5000));
    std::array both{Transfer{*client, *server, random.split(), text},
                    Transfer{*server, *client, random.split(), text}};
    for (Transfer& one : both) {
      one.read_on();
      one.write_on();
    }
    runtime->settle();
    ASSERT_TRUE(both[0].received == text && both[1].received == text) << "seed " << seed;
    EXPECT_EQ(client->unacknowledged_bytes(), 0U);
  }
}

TEST_F(TlsStreams, MoveSeveralRecordsWithOneWriteAndOneRead) {
  wire->request.writes = wire->request.reads = 0;
  const std::string text = numbers(80'000);
  EXPECT_EQ(write(*client, text).value(), text.size());
  EXPECT_GT(wire->request.bytes.size(), text.size()) << "before the loop goes on";
  std::string received;
  server->when_readable([&] { received = read(*server, 2 * text.size()); });
  runtime->settle();
  EXPECT_TRUE(received == text);
  EXPECT_EQ(wire->request.writes, 1U);
  EXPECT_EQ(wire->request.reads, 1U);
}

TEST_F(TlsStreams, LeaveTheRestOfALargeTextToLaterTurns) {
  const std::string text(2 * kTurnBytes, 'x');
  std::size_t later = 0;
  EXPECT_EQ(write(*client, text).value(), kTurnBytes);
  EXPECT_EQ(write(*client, text).value(), 0U);
  client->when_writable([&] { later += write(*client, text).value(); });
  runtime->settle();
  EXPECT_EQ(read(*server, text.size()).size(), kTurnBytes);
  EXPECT_EQ(read(*server, text.size()).size(), 0U);
  server->when_readable([&] { later += read(*server, text.size()).size(); });
  runtime->settle();
  EXPECT_EQ(later, 2 * kTurnBytes);
}

TEST_F(TlsStreams, CallAReaderThatWaitsForWhatAnotherReadHasLeft) {
  std::string rest;
  server->when_readable([&] { rest = read(*server, 9); });
  wire->stalled = true;  // the plain stream does not call back
  ASSERT_TRUE(write(*client, "abc"));
  wire->stalled = false;
  EXPECT_EQ(read(*server, 1), "a");
  runtime->settle();
  EXPECT_EQ(rest, "bc");
}

TEST_F(TlsStreams, ReturnOnlyTheRecordsBeforeADamagedOne) {
  ASSERT_TRUE(write(*client, "whole") && write(*client, "damaged"));
  wire->request.bytes.back() ^= 1;
  ASSERT_TRUE(write(*client, "after"));
  EXPECT_EQ(read(*server, 99), "whole");
  EXPECT_THAT(read(*server, 99), HasSubstr("bad record mac"));
  EXPECT_FALSE(write(*server, "answer"));
}

TEST_F(TlsStreams, ReturnTheWholeRecordsOfABrokenLineAlsoAfterAFailedWrite) {
  ASSERT_TRUE(write(*client, "whole") && write(*client, "cut"));
  wire->request.bytes.pop_back();
  wire->close(*runtime);
  EXPECT_FALSE(write(*server, "answer"));
  EXPECT_EQ(read(*server, 99), "whole");
  EXPECT_EQ(read(*server, 99), "the other end has closed the connection");
}

TEST_F(TlsStreams, EndAHandshakeWhoseLineBreaks) {
  for (std::size_t bytes = 1; bytes < 600; bytes += 37) {
    connect(*ours, {.request = {.cut_after = bytes}});
    EXPECT_EQ(server, nullptr) << bytes;
    connect(*ours, {.reply = {.cut_after = bytes}});
    EXPECT_EQ(client, nullptr) << bytes;
  }
}

TEST_F(TlsStreams, TellAWriterThatItsCertificateWasRefused) {
  connect(*signed_by(make_ca({.name = "others"}).value()));
  EXPECT_EQ(server, nullptr);
  EXPECT_THAT(write(*client, "request").error().detail, HasSubstr("does not know the CA"));
}

TEST_F(TlsStreams, IgnoreAnErrorThatTheProgramHasLeftInOpenSsl) {
  wire->request.capacity = 9;
  ASSERT_TRUE(write(*client, "a part arrives"));
  ERR_raise(ERR_LIB_USER, 1);
  EXPECT_EQ(read(*server, 99), "");
  server->when_readable([] {});
  ERR_raise(ERR_LIB_USER, 1);
  runtime->settle();
  EXPECT_EQ(read(*server, 99), "a part arrives");
}

TEST_F(TlsStreams, AnnounceTheirEnd) {
  ASSERT_TRUE(write(*client, "last"));
  client.reset();
  EXPECT_EQ(read(*server, 99), "last");
  EXPECT_EQ(read(*server, 99), "the connection with dialer was closed by the other end");
}

TEST_F(TlsStreams, CountTheirUnsentBytesAndDropThemAtTheEnd) {
  wire->request.quota = 0;
  const std::size_t taken = write(*client, std::string(kTurnBytes, 'x')).value();
  EXPECT_LT(taken, TlsEngine::kBufferBytes);
  EXPECT_GT(client->unacknowledged_bytes(), taken);
  client.reset();
  runtime->settle();
  EXPECT_EQ(read(*server, 99), "the other end has closed the connection");
}

TEST_F(TlsStreams, MayBeDestroyedByACallback) {
  ASSERT_TRUE(write(*client, "request") && write(*server, std::string(kTurnBytes / 2, 'x')));
  server->when_readable([this] { server.reset(); });
  server->when_writable([] { ADD_FAILURE(); });
  runtime->settle();
  EXPECT_EQ(server, nullptr);
}

/// The server is another program with OpenSSL, and does what Proa never does.
struct TlsStreamToOpenSsl : TlsStreams {
  void accept(int version) {
    wire = std::make_shared<hand::Wire>();
    ::SSL_set_bio(other.get(), ::BIO_new(::BIO_s_mem()), ::BIO_new(::BIO_s_mem()));
    ::SSL_clear_options(other.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
    ::SSL_set_session_id_context(other.get(), std::array<unsigned char, 1>{}.data(), 1);
    SSL_set_max_proto_version(other.get(), version);
    SSL_set_max_send_fragment(other.get(), 512);
    begin(client, *ours, TlsSide::dials);
    for (int step = 0; step < 4; ++step) {
      ::SSL_accept(other.get());
      exchange();
    }
    ASSERT_NE(client, nullptr);
  }
  /// Moves the bytes of both sides, except the last `kept` ones of the server.
  void exchange(std::size_t kept = 0) {
    BIO* const out = ::SSL_get_wbio(other.get());
    std::string sent(::BIO_ctrl_pending(out) - kept, ' ');
    ::BIO_read(out, sent.data(), static_cast<int>(sent.size()));
    wire->reply.bytes += sent;
    wire->wake(*runtime);
    runtime->settle();
    const std::string arrived = std::exchange(wire->request.bytes, {});
    ::BIO_write(::SSL_get_rbio(other.get()), arrived.data(), static_cast<int>(arrived.size()));
  }
  std::string read_by_server() {
    exchange();
    std::array<char, 99> text = {};
    std::size_t size = 0;
    if (::SSL_read_ex(other.get(), text.data(), text.size(), &size) != 1)
      return tls_reason(::ERR_get_error());
    return {text.data(), size};
  }

  std::unique_ptr<SSL, void (*)(SSL*)> other{::SSL_new(ours->context.native_handle()), ::SSL_free};
};

TEST_F(TlsStreamToOpenSsl, AnswersASideThatSendsNoMore) {
  accept(TLS1_3_VERSION);
  ::SSL_write(other.get(), "last", 4);
  ::SSL_shutdown(other.get());
  exchange();
  EXPECT_EQ(read(*client, 99), "last");
  EXPECT_TRUE(write(*client, "answer"));
  EXPECT_EQ(read_by_server(), "answer");
}

TEST_F(TlsStreamToOpenSsl, WritesOnceATicketIsWhole) {
  accept(TLS1_3_VERSION);
  ::SSL_new_session_ticket(other.get());
  ::SSL_do_handshake(other.get());
  exchange(1);
  EXPECT_EQ(read(*client, 99), "");
  EXPECT_EQ(write(*client, "early").value(), 0U);
  client->when_writable([this] { EXPECT_TRUE(write(*client, "request")); });
  EXPECT_EQ(read_by_server(), "request");
}

TEST_F(TlsStreamToOpenSsl, EndsAReadThatFindsOnlyNewKeys) {
  accept(TLS1_3_VERSION);
  while (wire->reply.bytes.size() <= TlsEngine::kBufferBytes) {
    ASSERT_EQ(::SSL_key_update(other.get(), SSL_KEY_UPDATE_REQUESTED), 1);
    ::SSL_do_handshake(other.get());
    exchange();
  }
  EXPECT_EQ(read(*client, 99), "");
  EXPECT_FALSE(wire->reply.bytes.empty());
  EXPECT_TRUE(write(*client, "request"));
  EXPECT_EQ(read_by_server(), "request");
}

TEST_F(TlsStreamToOpenSsl, RefusesASecondHandshakeAtOnce) {
  accept(TLS1_2_VERSION);
  client->when_readable([] {});
  ::SSL_renegotiate(other.get());
  ::SSL_do_handshake(other.get());
  EXPECT_EQ(read_by_server(), "no renegotiation");
}

}  // namespace
}  // namespace proa::detail
