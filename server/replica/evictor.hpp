#pragma once

#include <memory>
#include <utility>

#include "kv/eviction.hpp"
#include "server/replica/memory_budget.hpp"
#include "server/replica/raft_view.hpp"
#include "server/replica/writes.hpp"

namespace proa::server {

/// On the leader, appends entries that delete keys while the data exceeds its limit. One entry is
/// open at a time, so that the next choice sees its effect. Threads: the loop.
class Evictor : public std::enable_shared_from_this<Evictor> {
 public:
  Evictor(std::shared_ptr<const RaftView> view, std::shared_ptr<Writes> writes,
          std::shared_ptr<const MemoryBudget> memory)
      : view_(std::move(view)), writes_(std::move(writes)), memory_(std::move(memory)) {}

  void check();  ///< call it when the data may exceed the limit

 private:
  void append(Result<kv::Eviction> eviction);
  void end(bool has_worked);

  std::shared_ptr<const RaftView> view_;
  std::shared_ptr<Writes> writes_;
  std::shared_ptr<const MemoryBudget> memory_;
  bool is_evicting_ = false;
};

}  // namespace proa::server
