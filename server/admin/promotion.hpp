#pragma once

#include <memory>
#include <set>

#include "proa/base/logger.hpp"
#include "proa/node/raft.hpp"
#include "server/admin/leader_calls.hpp"

namespace proa::server {

/// Has the leader change how this server is listed. It becomes a voter once it has caught up, see
/// Raft::add_voter. A server that moved gets its new address, if it answers there. Threads: the
/// loop.
class Promotion : public std::enable_shared_from_this<Promotion> {
 public:
  Promotion(std::shared_ptr<Runtime> runtime, Raft& raft, std::shared_ptr<LeaderCalls> calls,
            Server self, std::shared_ptr<Logger> logger = std::make_shared<NullLogger>())
      : runtime_(std::move(runtime)),
        raft_(raft),
        calls_(std::move(calls)),
        self_(std::move(self)),
        logger_(std::move(logger)) {}

  /// `done` runs once, on the loop, when this server is listed as `self`. Without a call if it is
  /// removed meanwhile, but for a server that has just been added.
  void start(Fn<void()> done);
  void stop();  ///< `done` will not run
  bool running() const { return static_cast<bool>(done_); }

 private:
  void check_later();
  void check();
  ServerAddress leader_or_member(const Status& status);
  void check_own_address(const ServerAddress& first);
  void request_change(const ServerAddress& first);

  std::shared_ptr<Runtime> runtime_;
  Raft& raft_;
  std::shared_ptr<LeaderCalls> calls_;
  Server self_;
  std::shared_ptr<Logger> logger_;
  std::set<Errc> reported_;  ///< each kind of failure is logged once
  bool was_listed_ = false;
  std::size_t asked_ = 0;  ///< members, while no leader is known
  Fn<void()> done_ = {};
  TimerId timer_ = {};
};

}  // namespace proa::server
