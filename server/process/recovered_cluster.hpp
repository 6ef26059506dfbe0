#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "proa/base/logger.hpp"
#include "proa/model/configuration.hpp"
#include "proa/port/call_port.hpp"
#include "proa/port/file_system.hpp"
#include "proa/port/runtime.hpp"

/// How the servers of one recovery get one identity that no other recovery has. Each is recovered
/// by itself, and draws an identity. That of the first voter counts: the others ask for it at their
/// first start, and it answers only one directory of each member.
namespace proa::server {

/// For recover_cluster_with_nonce. It leaves the upper half of the identity as it is, so that half
/// shows whether two servers were recovered from one cluster to the same members.
constexpr std::uint64_t recovery_nonce(std::uint64_t random) { return random & 0xffff'ffff; }

/// The voter with the least id. `members` must be valid.
const Server& first_recovered(const Configuration& members);

/// A server that has come out of a recovery.
struct Recovered {
  ServerId id = {};
  ClusterId cluster = {};
};

/// For the call CallKind::recovered of `caller` at the server `first`, whose data is in
/// `directory`. Stores that this directory of the caller belongs to the cluster. Blocking. Errors:
/// invalid_config, it belongs to another recovery; corrupt, io_error.
Result<void> admit_recovered(FileSystem& files, const std::string& directory,
                             const Recovered& first, const Recovered& caller);

/// Asks the first voter for the identity of the cluster, until it answers. Threads: the loop.
class RecoveredStart : public std::enable_shared_from_this<RecoveredStart> {
 public:
  RecoveredStart(std::shared_ptr<Runtime> runtime, CallPort& calls, const Server& first,
                 ClusterId own, std::shared_ptr<Logger> logger)
      : runtime_(std::move(runtime)),
        client_(calls.connect_to(first)),
        first_(first.id),
        own_(own),
        logger_(std::move(logger)) {}

  void start(Fn<void(ClusterId)> done);
  void stop();                                                 ///< `done` will not run
  const std::string& waits_for() const { return waits_for_; }  ///< as ClusterBootstrap::waits_for

 private:
  void ask();
  void on_answer(const Result<SharedBytes>& answer);

  std::shared_ptr<Runtime> runtime_;
  std::unique_ptr<CallPeer> client_;
  ServerId first_;
  ClusterId own_;
  std::shared_ptr<Logger> logger_;
  Fn<void(ClusterId)> done_ = {};
  TimerId timer_ = {};
  std::string waits_for_ = {};
};

}  // namespace proa::server
