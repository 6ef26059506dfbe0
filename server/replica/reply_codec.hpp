#pragma once

#include "proa/port/response_codec.hpp"

namespace proa::server {

/// Carries replies of the store from the leader to a follower. A reply of more than 65 MiB, with 16
/// bytes for each value, cannot be forwarded: the command is executed, and the client gets an
/// error. Threads: the loop.
class ReplyCodec final : public ResponseCodec {
 public:
  Result<void> check(const SharedBytes& command) override;
  SharedBytes encode(const Applied& applied) override;
  Result<Applied> decode(const SharedBytes& bytes) override;
};

}  // namespace proa::server
