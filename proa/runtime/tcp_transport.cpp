#include "proa/runtime/tcp_transport.hpp"

#include <algorithm>
#include <utility>

#include "proa/base/host_port.hpp"
#include "proa/runtime/loop/asio_context.hpp"
#include "proa/transport/net_transport.hpp"

namespace proa {
namespace {

/// The layer of wrap_streams, which need not pass the members on to the layer below it.
class WrappedStreams final : public StreamLayer {
 public:
  WrappedStreams(std::shared_ptr<StreamLayer> outer, std::shared_ptr<StreamLayer> inner)
      : inner_(std::move(inner)), outer_(std::move(outer)) {}

  Result<void> listen(Fn<void(std::unique_ptr<Stream>)> accepted) override {
    return outer_->listen(std::move(accepted));
  }
  void stop_listening() override { outer_->stop_listening(); }
  ServerAddress local_address() const override { return outer_->local_address(); }
  std::unique_ptr<Dialing> dial(const ServerAddress& address, Duration limit,
                                Fn<void(Result<std::unique_ptr<Stream>>)> done) override {
    return outer_->dial(address, limit, std::move(done));
  }
  void admit_members(const ConfigurationAt& latest) override {
    outer_->admit_members(latest);
    inner_->admit_members(latest);
  }

 private:
  std::shared_ptr<StreamLayer> inner_;
  std::shared_ptr<StreamLayer> outer_;
};

/// Whether the text of the address shows that it is on this machine.
bool is_written_as_local(const std::string& address) {
  const auto parsed = parse_host_port(address);
  return parsed && (is_loopback(parsed->host) || without_final_dot(parsed->host) == "localhost");
}

/// For a port on loopback. Debian and cloud-init give the name of a machine such an address. With
/// another address to bind, a proxy may lead to the port.
void warn_if_others_cannot_connect(const TcpTransportOptions& options, const TcpPort& port,
                                   Logger& logger) {
  const std::string& bind = options.tcp.bind;
  if (!options.tcp.advertise.empty() && options.tcp.advertise != bind) return;
  const bool all_are_local = std::ranges::all_of(options.cluster.servers, [](const Server& at) {
    return is_written_as_local(at.address.value);
  });
  if (all_are_local && is_written_as_local(bind)) return;
  logger.log(LogLevel::warn,
             "the address of this server, " + bind + ", means loopback here (" +
                 port.listens_at.front() +
                 "), so servers on other machines cannot connect; list an address that they reach, "
                 "correct /etc/hosts, or listen elsewhere with --peer-listen (--bind in a program "
                 "of your own)");
}

}  // namespace

Result<TcpPort> open_server_port(const std::shared_ptr<AsioRuntime>& runtime,
                                 const TcpTransportOptions& options) {
  PROA_TRY(TcpPort port, open_tcp_port(runtime, options.tcp));
  if (std::ranges::all_of(port.listens_at, is_loopback_address)) {
    warn_if_others_cannot_connect(options, port, *runtime->context().logger);
  } else if (!options.tls && !options.trust_network) {
    return refused(Errc::invalid_config,
                   "the port for servers would listen on " + port.listens_at.front() +
                       " without TLS, so other machines could read and change all data; make "
                       "certificates with proa tls init and give --tls DIR, with --tls-optional "
                       "while a running cluster changes to TLS. If only trusted programs reach the "
                       "port, give --trust-network. In code, set the option tls or trust_network");
  }
  if (options.tls) {
    TlsOptions tls = *options.tls;
    if (tls.listed.empty()) tls.listed = options.cluster;
    PROA_TRY(port.streams, tls_stream_layer(runtime, std::move(port.streams), std::move(tls)));
  }
  if (!options.wrap_streams) return port;
  std::shared_ptr<StreamLayer> outer = options.wrap_streams(runtime, port.streams);
  if (outer == nullptr)
    return refused(Errc::invalid_config, "wrap_streams has returned no stream layer");
  port.streams = std::make_shared<WrappedStreams>(std::move(outer), std::move(port.streams));
  return port;
}

Result<std::shared_ptr<Transport>> tcp_transport(std::shared_ptr<AsioRuntime> runtime,
                                                 TcpTransportOptions options) {
  PROA_TRY(TcpPort port, open_server_port(runtime, options));
  return std::make_shared<NetTransport>(std::move(runtime), std::move(port.streams),
                                        std::move(options.net));
}

}  // namespace proa
