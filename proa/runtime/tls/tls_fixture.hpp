#pragma once

#include <gtest/gtest.h>

#include <condition_variable>
#include <future>
#include <mutex>
#include <string>
#include <string_view>

#include "proa/runtime/tcp.hpp"
#include "proa/runtime/tcp/stream_fixture.hpp"
#include "proa/runtime/tls.hpp"
#include "proa/runtime/tls/tls_test_files.hpp"

// Two layers with TLS and their log. Only tests include this file.
namespace proa {

inline constexpr Duration kDay = std::chrono::hours{24};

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

}  // namespace proa
