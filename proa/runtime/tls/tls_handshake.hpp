#pragma once

#include <memory>

#include "proa/port/runtime.hpp"
#include "proa/runtime/tls/tls_stream.hpp"

namespace proa::detail {

/// Completes the handshake of a stream within a time limit. Destroying it cancels the attempt.
/// Threads: the loop.
class TlsHandshake {
 public:
  using Done = Fn<void(Result<std::unique_ptr<TlsStream>>)>;

  /// `done` runs once, after this call; it may destroy this object.
  TlsHandshake(std::shared_ptr<Runtime> runtime, std::unique_ptr<TlsStream> stream,
               Instant deadline, Done done);
  ~TlsHandshake();
  TlsHandshake(const TlsHandshake&) = delete;
  TlsHandshake& operator=(const TlsHandshake&) = delete;

  bool is_silent() { return stream_->is_silent(); }

 private:
  void finish(Result<void> result);

  std::shared_ptr<Runtime> runtime_;
  std::unique_ptr<TlsStream> stream_;
  Done done_;
  TimerId timer_ = {};
};

}  // namespace proa::detail
