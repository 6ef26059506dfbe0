#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "proa/base/error.hpp"
#include "proa/node/raft.hpp"
#include "proa/runtime/runtime_options.hpp"
#include "proa/runtime/tcp_transport.hpp"
#include "proa/runtime/tls.hpp"
#include "proa/transport/net_options.hpp"

namespace proa {

/// Options of open().
struct OpenOptions {
  std::string directory = {};  ///< for the server's data; created if it is missing
  std::uint64_t log_segment_bytes = std::uint64_t{64} << 20;  ///< see WalOptions::segment_bytes
  std::size_t snapshots_retained = 2;                         ///< at least 1

  /// The servers that bootstrap the cluster, the same list on each. After that it only provides
  /// this server's address: Raft::add_voter, add_nonvoter and remove_server change the
  /// configuration. New founders elect no leader while they reach a listed server that has run
  /// alone, and their calls fail with an error that names it. Empty their directories and let them
  /// join.
  Configuration cluster = {};
  /// Do not bootstrap; wait until the leader of a running cluster adds this server. `cluster` then
  /// only provides this server's address. Set it on founders too after their first start: one that
  /// bootstraps again after a loss of its data may vote twice, and commands can be lost.
  bool joins = false;

  /// local_id names this server's entry in `cluster`. One logger is enough: `runtime` and `net` use
  /// that of `config`, and the other way round.
  Config config = {};
  RuntimeOptions runtime = {};

  /// Where to listen, `host:port`, if the address in `cluster` belongs to a proxy or a container.
  /// Empty: at the address in `cluster`.
  std::string bind = {};
  std::optional<TlsOptions> tls = {};  ///< nothing: connections with other servers are plain TCP
  NetOptions net = {};            ///< sizes and time limits of connections; local_id is filled in
  WrapStreams wrap_streams = {};  ///< puts a stream layer of your own between Raft and TCP or TLS
};

/// Options of a command line, all optional:
///
///     --name NAME                      name of this server; default n1
///     --cluster NAME=HOST:PORT[,...]   servers of a new cluster; default NAME at 127.0.0.1:7401
///     --bind HOST:PORT                 where to listen; default: its address in the cluster
///     --data DIRECTORY                 for its data; default proa-NAME
///     --join                           wait until a running cluster adds this server
///     --tls DIRECTORY                  encrypt, with the certificates that tls_files_in() names
///
/// Errors: invalid_config, with the mistake and the known options; for --help with options_help(),
/// which report() prints as an answer and not as an error.
Result<OpenOptions> options_from(int argc, const char* const* argv);
/// The same for a program with options of its own: takes those above out of the command line and
/// leaves all others there, with --help.
Result<OpenOptions> options_from(int* argc, char** argv);
/// A line for each option, for the help of a program.
std::string_view options_help();

/// Reads `NAME=HOST:PORT,...`, all of them voters. Errors: invalid_config.
Result<Configuration> parse_configuration(std::string_view text);

/// Starts a server on TCP and this machine's disk: it creates the six parts that Raft::create
/// takes. A server without data bootstraps the cluster, unless it joins one. Blocking. Errors: the
/// error in `options`, so that the result of options_from can be passed on; invalid_config, if the
/// server is not in `cluster`; those of tcp_transport, open_storage and Raft::create.
Result<std::unique_ptr<Raft>> open(Result<OpenOptions> options, std::shared_ptr<Fsm> fsm);

/// Prints the error to standard error and returns 1, the exit code for main(). Prints the help that
/// options_from gives to standard output and returns 0.
int report(const Error& error);

}  // namespace proa
