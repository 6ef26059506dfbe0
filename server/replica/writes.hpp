#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "kv/level1/translation.hpp"
#include "server/replica/cluster_level.hpp"
#include "server/replica/memory_budget.hpp"
#include "server/replica/raft_view.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// Gives the writes of this server to Raft, encoded for the level of the cluster. A write that was
/// refused only for the moment, because of the level or the memory, is sent again within
/// kLeaderWait. Threads: the loop.
class Writes : public std::enable_shared_from_this<Writes> {
 public:
  /// `memory`: nullptr if there is no limit.
  Writes(std::shared_ptr<const RaftView> view, std::shared_ptr<ClusterLevel> level,
         std::shared_ptr<MemoryBudget> memory)
      : view_(std::move(view)), level_(std::move(level)), memory_(std::move(memory)) {}
  ~Writes();
  Writes(const Writes&) = delete;
  Writes& operator=(const Writes&) = delete;

  void write(Write write);  ///< as Replica::write
  /// For an entry of the server itself. A batch without commands moves the time of the log.
  void write_own(SharedBytes batch, std::size_t commands, ReplyDone done);
  void withdraw(std::uint64_t client);
  std::uint64_t forwarded() const { return forwarded_; }  ///< commands

 private:
  struct Open {
    Write write = {};
    std::uint64_t number = 0;
    Instant deadline = {};
    MemoryBudget::Share share = {};
    std::unique_ptr<kv::level1::Translation> translation = {};
  };

  void send(Open open);
  Result<bool> take_memory(Open& open);
  static Result<CommandWithExtensions> entry_of(Open& open, std::uint64_t level);
  static Result<kv::Replies> replies_of(const Open& open, Result<Applied> applied);
  void hold_or_refuse(Open open, Error why);
  void hold(Open open, Error why);

  std::shared_ptr<const RaftView> view_;
  std::shared_ptr<ClusterLevel> level_;
  std::shared_ptr<MemoryBudget> memory_;
  std::map<std::uint64_t, Open> held_ = {};  ///< by number; at most one for each client
  /// By client, for kLeaderWait: its writes up to this number must not follow its later ones.
  std::map<std::uint64_t, std::uint64_t> withdrawn_ = {};
  std::uint64_t last_number_ = 0;
  std::uint64_t last_own_client_ = std::uint64_t{1} << 63;
  std::uint64_t forwarded_ = 0;
};

}  // namespace proa::server
