#pragma once

#include <memory>
#include <string>

#include "proa/founding/cluster_bootstrap.hpp"
#include "proa/transport/call_server.hpp"
#include "proa/transport/net_transport.hpp"
#include "proa/transport/split_streams.hpp"
#include "server/admin/leader_calls.hpp"
#include "server/process/data_directory.hpp"
#include "server/process/recovered_cluster.hpp"

namespace proa::server {

/// What a server does before Raft first runs on its data directory: it bootstraps or joins a
/// cluster (ClusterBootstrap), or asks for the identity of a recovered one (RecoveredStart).
/// Threads: the loop.
class FirstStart {
 public:
  using Done = Fn<void(Result<void>)>;
  struct Parts {
    const Settings& settings;
    std::shared_ptr<Runtime> runtime;
    SplitStreams& port;
    CallServer& calls;
    std::shared_ptr<LeaderCalls> leader_calls;
    std::shared_ptr<DataDirectory> data;
    std::shared_ptr<Logger> logger;
  };

  explicit FirstStart(Parts parts) : parts_(std::move(parts)) {}
  ~FirstStart();
  FirstStart(const FirstStart&) = delete;
  FirstStart& operator=(const FirstStart&) = delete;

  /// `done` runs once, when Raft may start, or with an error of ClusterBootstrap or of the disk.
  Result<void> start(Done done);
  void stop();                    ///< `done` will not run
  std::string waits_for() const;  ///< as ClusterBootstrap::waits_for

 private:
  Result<void> bootstrap();
  Result<void> ask_to_join(const ServerAddress& member, CallPeer::Done done);
  Result<void> ask_for_identity();
  void finish(Result<void> result);

  Parts parts_;
  Done done_ = {};
  std::shared_ptr<founding::ClusterBootstrap> bootstrap_ = {};
  std::unique_ptr<NetTransport> requests_ = {};  ///< brings requests of Raft to `bootstrap_`
  std::shared_ptr<RecoveredStart> recovered_ = {};
};

}  // namespace proa::server
