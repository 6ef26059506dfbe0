#include "proa/runtime/tls/tls_handshake.hpp"

#include <utility>

namespace proa::detail {

TlsHandshake::TlsHandshake(std::shared_ptr<Runtime> runtime, std::unique_ptr<TlsStream> stream,
                           Instant deadline, Done done)
    : runtime_(std::move(runtime)), stream_(std::move(stream)), done_(std::move(done)) {
  timer_ = runtime_->start_timer(deadline, [this] {
    finish(fail(Errc::peer_unreachable,
                "no TLS connection with " + stream_->remote() + ": the handshake took too long"));
  });
  stream_->handshake([this](Result<void> result) { finish(std::move(result)); });
}

TlsHandshake::~TlsHandshake() { runtime_->cancel_timer(timer_); }

void TlsHandshake::finish(Result<void> result) {
  runtime_->cancel_timer(std::exchange(timer_, {}));
  Done done = std::move(done_);
  if (result) return done(std::move(stream_));
  stream_.reset();
  done(fail(std::move(result).error()));
}

}  // namespace proa::detail
