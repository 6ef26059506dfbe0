#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/port/stream_layer.hpp"
#include "proa/runtime/asio_runtime.hpp"

// Shared by the tests of the stream layers. Only tests include this file.
namespace proa {

inline constexpr Duration kLong = std::chrono::seconds{60};  // never reached in a healthy run

/// Reads `bytes`, or up to the end of the stream, then calls back with the text.
class Reader {
 public:
  Reader(Stream& stream, std::size_t bytes, Fn<void(std::string, std::optional<Error>)> done)
      : stream_(stream), left_(bytes), done_(std::move(done)) {
    read();
  }

 private:
  void read() {
    std::array<std::byte, 4096> buffer = {};
    while (left_ > 0) {
      const auto got = stream_.read_some(std::span{buffer}.first(std::min(left_, buffer.size())));
      if (!got) return done_(std::move(text_), got.error());
      if (*got == 0) return stream_.when_readable([this] { read(); });
      text_ += text_of(ByteView{buffer}.first(*got));
      left_ -= *got;
    }
    done_(std::move(text_), std::nullopt);
  }

  Stream& stream_;
  std::size_t left_;
  std::string text_;
  Fn<void(std::string, std::optional<Error>)> done_;
};

/// Two ends of one connection over a real port.
class StreamPair : public testing::Test {
 protected:
  void TearDown() override {
    on_loop([this] {
      readers_.clear();
      dialing_.reset();
      client_.reset();
      server_.reset();
    });
    dialler_.reset();
    layer_.reset();
  }
  void on_loop(Fn<void()> task) { runtime_->run_on_loop(task); }
  StreamLayer& dialler() { return dialler_ ? *dialler_ : *layer_; }

  void connect() {
    std::promise<void> both;
    int ends = 0;
    on_loop([&, this] {
      const auto have = [&] {
        if (++ends == 2) both.set_value();
      };
      ASSERT_TRUE(layer_->listen([this, have](std::unique_ptr<Stream> stream) {
        if (server_ != nullptr) return;  // a later connection
        server_ = std::move(stream);
        have();
      }));
      dialing_ = dialler().dial(layer_->local_address(), kLong,
                                [this, have](Result<std::unique_ptr<Stream>> stream) {
                                  client_ = std::move(stream).value();
                                  have();
                                });
    });
    both.get_future().wait();
  }
  /// Tries to dial and returns why it failed.
  Error dial_error(const std::string& address, Duration limit = kLong) {
    std::promise<Error> failed;
    on_loop([&, this] {
      dialing_ = dialler().dial({address}, limit, [&](Result<std::unique_ptr<Stream>> stream) {
        failed.set_value(stream ? Error{.detail = "connected"} : std::move(stream).error());
      });
    });
    return failed.get_future().get();
  }
  std::pair<std::string, std::optional<Error>> read(Stream& stream, std::size_t bytes) {
    std::promise<std::pair<std::string, std::optional<Error>>> read;
    on_loop([&, this] {
      readers_.push_back(std::make_unique<Reader>(
          stream, bytes, [&](std::string text, std::optional<Error> error) {
            read.set_value({std::move(text), std::move(error)});
          }));
    });
    return read.get_future().get();
  }

  std::shared_ptr<AsioRuntime> runtime_ = make_runtime().value();
  std::unique_ptr<StreamLayer> layer_;    ///< accepts
  std::unique_ptr<StreamLayer> dialler_;  ///< nullptr: `layer_` dials, too
  std::unique_ptr<Dialing> dialing_;
  std::unique_ptr<Stream> client_;
  std::unique_ptr<Stream> server_;
  std::vector<std::unique_ptr<Reader>> readers_;
};

}  // namespace proa
