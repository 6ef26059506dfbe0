#pragma once

#include <memory>
#include <utility>

#include "proa/port/response_codec.hpp"
#include "server/replica/memory_budget.hpp"

namespace proa::server {

/// Carries replies of the store from the leader to a follower. A reply of more than 65 MiB, with 16
/// bytes for each value, cannot be forwarded: the command is executed, and the client gets an
/// error. Threads: the loop.
class ReplyCodec final : public ResponseCodec {
 public:
  /// `memory`: nullptr if there is no limit.
  explicit ReplyCodec(std::shared_ptr<MemoryBudget> memory) : memory_(std::move(memory)) {}

  Result<Admission> admit(const SharedBytes& command) override;
  SharedBytes encode(const Applied& applied) override;
  Result<Applied> decode(const SharedBytes& bytes) override;

 private:
  std::shared_ptr<MemoryBudget> memory_;
};

}  // namespace proa::server
