#include "proa/runtime/tcp.hpp"

#include <utility>

#include "proa/base/assert.hpp"
#include "proa/base/host_port.hpp"
#include "proa/runtime/loop/asio_context.hpp"
#include "proa/runtime/tcp/tcp_dialing.hpp"
#include "proa/runtime/tcp/tcp_listener.hpp"
#include "proa/runtime/tcp/tcp_stream.hpp"

namespace proa {
namespace {

using detail::TcpListener;

class TcpStreamLayer final : public StreamLayer {
 public:
  TcpStreamLayer(std::shared_ptr<AsioRuntime> runtime, std::shared_ptr<TcpListener> listener,
                 ServerAddress address)
      : runtime_(std::move(runtime)),
        listener_(std::move(listener)),
        address_(std::move(address)) {}
  ~TcpStreamLayer() override {
    Fn<void()> close = [this] { listener_->close(); };
    runtime_->run_on_loop(close);
  }

  Result<void> listen(Fn<void(std::unique_ptr<Stream>)> accepted) override {
    PROA_ASSERT(runtime_->on_loop());
    return listener_->accept(std::move(accepted));
  }
  void stop_listening() override { listener_->close(); }
  ServerAddress local_address() const override { return address_; }
  std::unique_ptr<Dialing> dial(const ServerAddress& address, Duration limit,
                                Fn<void(Result<std::unique_ptr<Stream>>)> done) override {
    PROA_ASSERT(runtime_->on_loop());
    return detail::dial_tcp(runtime_, address, limit, std::move(done));
  }
  std::vector<std::string> listens_at() const { return listener_->addresses(); }

 private:
  std::shared_ptr<AsioRuntime> runtime_;
  std::shared_ptr<TcpListener> listener_;
  ServerAddress address_;
};

Failure not_advertisable(const std::string& address) {
  return refused(Errc::invalid_config,
                 "local bind address is not advertisable: other servers cannot connect to " +
                     address + "; set advertise to the address at which they reach this server");
}

/// The address that other servers dial. As in hashicorp/raft (newTCPTransport), it names a host.
Result<ServerAddress> advertised(const TcpOptions& options, const TcpListener& listener) {
  if (options.advertise.empty()) {
    const std::string bound = detail::text_of(listener.endpoint());
    if (listener.endpoint().address().is_unspecified()) return not_advertisable(bound);
    return ServerAddress{bound};
  }
  PROA_TRY(HostPort address, parse_host_port(options.advertise));
  if (address.port == 0) address.port = listener.endpoint().port();
  if (is_unspecified(address.host)) return not_advertisable(options.advertise);
  return ServerAddress{to_string(address)};
}

Result<std::unique_ptr<TcpStreamLayer>> bind_layer(std::shared_ptr<AsioRuntime> runtime,
                                                   const TcpOptions& options) {
  PROA_TRY(const HostPort bind, parse_host_port(options.bind));
  // Checked before the port is bound.
  const bool advertises_bind = options.advertise.empty() || options.advertise == options.bind;
  if (advertises_bind && is_unspecified(bind.host)) return not_advertisable(options.bind);
  const auto listener = std::make_shared<TcpListener>(runtime, options);
  PROA_TRY(listener->bind(bind));
  PROA_TRY(ServerAddress address, advertised(options, *listener));
  return std::make_unique<TcpStreamLayer>(std::move(runtime), listener, std::move(address));
}

}  // namespace

Result<std::unique_ptr<StreamLayer>> tcp_stream_layer(std::shared_ptr<AsioRuntime> runtime,
                                                      const TcpOptions& options) {
  PROA_TRY(std::unique_ptr<StreamLayer> layer, bind_layer(std::move(runtime), options));
  return layer;
}

Result<TcpPort> open_tcp_port(std::shared_ptr<AsioRuntime> runtime, const TcpOptions& options) {
  PROA_TRY(auto layer, bind_layer(std::move(runtime), options));
  std::vector<std::string> listens_at = layer->listens_at();
  return TcpPort{.streams = std::move(layer), .listens_at = std::move(listens_at)};
}

}  // namespace proa
