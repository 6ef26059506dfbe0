#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "proa/runtime/tcp.hpp"
#include "proa/runtime/tcp/stream_fixture.hpp"
#include "proa/runtime/tls/tls_test_files.hpp"

// What every stream promises, over each of the layers.

namespace proa {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

enum class Over { tcp, tls };

class Streams : public StreamPair, public testing::WithParamInterface<Over> {
 protected:
  void SetUp() override {
    layer_ = tcp_stream_layer(runtime_, {}).value();
    if (GetParam() == Over::tcp) return;
    const CertifiedKey ca = make_ca({.name = "the cluster"}).value();
    const TlsOptions options = files_.write("n1", ca, {.name = "n1", .hosts = {"127.0.0.1"}});
    layer_ = tls_stream_layer(runtime_, std::move(layer_), options).value();
  }

  TlsTestFiles files_;
};

INSTANTIATE_TEST_SUITE_P(Over, Streams, testing::Values(Over::tcp, Over::tls),
                         [](const auto& run) { return run.param == Over::tcp ? "Tcp" : "Tls"; });

TEST_P(Streams, CarriesBytesInOrderBothWays) {
  connect();
  on_loop([this] {
    const std::array<ByteView, 3> pieces{view_of("ab"), view_of(""), view_of("cde")};
    EXPECT_EQ(client_->write_some(pieces).value(), 5U);
    const std::array<ByteView, 1> answer{view_of("xyz")};
    EXPECT_EQ(server_->write_some(answer).value(), 3U);
  });
  EXPECT_EQ(read(*server_, 5).first, "abcde");
  EXPECT_EQ(read(*client_, 3).first, "xyz");
  on_loop([this] {
    EXPECT_THAT(client_->remote(), StartsWith("127.0.0.1:"));
    EXPECT_EQ(client_->remote(), layer_->local_address().value);
  });
}

TEST_P(Streams, ReadsZeroBytesBeforeAnyArrive) {
  connect();
  on_loop([this] {
    std::array<std::byte, 8> buffer = {};
    EXPECT_EQ(server_->read_some(buffer).value(), 0U);
    EXPECT_EQ(server_->read_some({}).value(), 0U);
  });
}

/// Writes a text in pieces whenever the stream has room.
class Writer {
 public:
  Writer(Stream& stream, std::string text) : stream_(stream), text_(std::move(text)) { write(); }
  bool waited() const { return waited_; }

 private:
  void write() {
    while (done_ < text_.size()) {
      std::vector<ByteView> pieces;
      for (std::size_t at = done_; at < text_.size() && pieces.size() < 700; at += 1000)
        pieces.push_back(view_of(std::string_view{text_}.substr(at, 1000)));
      const std::size_t taken = stream_.write_some(pieces).value();
      done_ += taken;
      if (taken > 0) continue;
      waited_ = true;
      return stream_.when_writable([this] { write(); });
    }
  }

  Stream& stream_;
  const std::string text_;
  std::size_t done_ = 0;
  bool waited_ = false;
};

// The text is larger than any socket buffer and has more pieces than one call takes. The writer has
// to wait for the reader, and no byte may be lost or doubled after a short write.
TEST_P(Streams, CarriesMoreThanTheBuffersHold) {
  connect();
  std::string text;
  for (std::size_t number = 0; text.size() < 16'000'000; ++number)
    text += std::to_string(number) + " ";
  std::optional<Writer> writer;
  on_loop([&, this] { writer.emplace(*client_, text); });
  const auto [received, error] = read(*server_, text.size());
  EXPECT_FALSE(error);
  EXPECT_TRUE(received == text);
  on_loop([&] { EXPECT_TRUE(writer->waited()); });
}

TEST_P(Streams, ReportsTheEndOfTheOtherSideOnEveryLaterRead) {
  connect();
  on_loop([this] {
    const std::array<ByteView, 1> last{view_of("bye")};
    ASSERT_TRUE(client_->write_some(last));
    client_.reset();
  });
  const auto [text, error] = read(*server_, 100);
  EXPECT_EQ(text, "bye");
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, Errc::peer_unreachable);
  EXPECT_THAT(error->detail, AllOf(HasSubstr("127.0.0.1:"), HasSubstr("closed by the other end")));
  std::promise<void> called_back;
  on_loop([&, this] {
    std::array<std::byte, 8> buffer = {};
    EXPECT_FALSE(server_->read_some(buffer));
    server_->when_readable([&] { called_back.set_value(); });
  });
  called_back.get_future().wait();
}

TEST_P(Streams, ADestroyedStreamRunsNoCallback) {
  connect();
  std::promise<void> later;
  bool called = false;
  on_loop([&, this] {
    server_->when_readable([&] { called = true; });
    server_->when_writable([&] { called = true; });
    server_.reset();
    runtime_->at_turn_end(
        [&, this] { runtime_->start_timer(runtime_->now(), [&] { later.set_value(); }); });
  });
  later.get_future().wait();
  on_loop([&] { EXPECT_FALSE(called); });
}

}  // namespace
}  // namespace proa
