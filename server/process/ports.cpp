#include "server/process/ports.hpp"

#include <sys/resource.h>

#include <algorithm>

#include "proa/base/host_port.hpp"
#include "proa/runtime/tcp.hpp"
#include "server/http/http_server.hpp"

namespace proa::server {
namespace {

constexpr std::size_t kClientsMax = 10'000;
/// For other servers, the commands of the program, log, data and snapshots.
constexpr std::size_t kReservedFiles = 256;
/// Connections beyond clients_max that are told so before they are closed.
constexpr std::size_t kRefusedMax = 32;
constexpr std::size_t kAcceptsPerTurnMax = 256;  ///< of clients
/// More than all of these: a long log needs one file for each segment.
constexpr rlim_t kFilesWanted = 65'536;
constexpr std::size_t kFilesMin = 256;  ///< half of them are for clients

/// How many clients fit into the limit on open files, which is raised towards kFilesWanted.
std::size_t clients_max() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return kClientsMax;
  if (files.rlim_cur < files.rlim_max) {
    files.rlim_cur = std::clamp(kFilesWanted, files.rlim_cur, files.rlim_max);
    ::setrlimit(RLIMIT_NOFILE, &files);
    ::getrlimit(RLIMIT_NOFILE, &files);
  }
  const std::size_t reserved = kReservedFiles + kRefusedMax;
  const std::size_t left =
      files.rlim_cur > 2 * reserved ? files.rlim_cur - reserved : files.rlim_cur / 2;
  return std::min(kClientsMax, left);
}

/// If the port listens on every interface, messages name the host that other servers use.
Result<std::unique_ptr<StreamLayer>> open_port(const std::shared_ptr<AsioRuntime>& runtime,
                                               const StreamLayer& peers, TcpOptions options) {
  PROA_TRY(const HostPort bound, parse_host_port(options.bind));
  PROA_TRY(HostPort advertised, parse_host_port(peers.local_address().value));
  advertised.port = bound.port;
  if (is_unspecified(bound.host)) options.advertise = to_string(advertised);
  return tcp_stream_layer(runtime, options);
}

}  // namespace

Result<Ports> open_ports(const Settings& settings, const std::shared_ptr<AsioRuntime>& runtime,
                         Logger& logger) {
  Ports ports{.clients_max = clients_max()};
  if (ports.clients_max < kFilesMin / 2) {
    logger.log(LogLevel::warn,
               "this process may open fewer than " + std::to_string(kFilesMin) +
                   " files, so many connections can leave none for the log, which stops the "
                   "server; raise the limit with ulimit -n or LimitNOFILE");
  }
  const ListedServer* const self = settings.self();
  const std::string& bind =
      settings.peer_listen.empty() ? self->address.value : settings.peer_listen;
  const std::string own = self != nullptr ? self->address.value : bind;
  PROA_TRY(ports.peers, tcp_stream_layer(runtime, {.bind = bind, .advertise = own}));
  if (const auto tls = settings.tls_options()) {
    PROA_TRY(ports.peers, tls_stream_layer(runtime, ports.peers, *tls));
  }
  PROA_TRY(ports.clients, open_port(runtime, *ports.peers,
                                    {.bind = settings.listen,
                                     .connections_max = ports.clients_max + kRefusedMax,
                                     .accepts_per_turn_max = kAcceptsPerTurnMax,
                                     .low_priority = true}));
  if (!settings.http.empty()) {
    PROA_TRY(ports.http,
             open_port(runtime, *ports.peers,
                       {.bind = settings.http, .connections_max = HttpLimits{}.connections_max}));
  }
  ports.banner = "clients  " + ports.clients->local_address().value + "\n" + "peers    " +
                 ports.peers->local_address().value + "\n" +
                 (ports.http ? "http     " + ports.http->local_address().value + "\n" : "") +
                 (settings.tls.empty() ? "" : "tls      " + settings.tls + "\n");
  return ports;
}

}  // namespace proa::server
