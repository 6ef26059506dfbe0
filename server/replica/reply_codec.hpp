#pragma once

#include <memory>
#include <utility>

#include "proa/port/response_codec.hpp"
#include "server/replica/memory_budget.hpp"

namespace proa::server {

/// Carries responses of the store from the leader to a follower. Replies of more than 65 MiB
/// together cannot be forwarded: the commands are executed, and errors replace the largest replies.
/// Threads: the loop.
class ReplyCodec final : public ResponseCodec {
 public:
  /// `memory`: nullptr if there is no limit.
  explicit ReplyCodec(std::shared_ptr<MemoryBudget> memory) : memory_(std::move(memory)) {}

  Result<Admission> admit(const SharedBytes& command) override;
  SharedBytes encode(const Applied& applied) override;
  Result<Applied> decode(const SharedBytes& bytes) override;

 private:
  Result<kv::MemoryNeed> need_of(const SharedBytes& command);

  std::shared_ptr<MemoryBudget> memory_;
};

}  // namespace proa::server
