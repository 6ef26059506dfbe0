#include "server/replica/reply_codec.hpp"

#include <string>
#include <utility>

#include "kv/level1/command.hpp"
#include "kv/level1/reply.hpp"
#include "proa/transport/call_options.hpp"

namespace proa::server {

Result<ResponseCodec::Admission> ReplyCodec::admit(const SharedBytes& command) {
  const Result<kv::Command> known = kv::decode_command(command);
  if (!known) return refused(Errc::unsupported_by_leader, known.error().detail);
  if (memory_ == nullptr) return Admission{};
  PROA_TRY(const auto share, memory_->take(*known, command.size()));
  if (!share) return Admission{.response = kv::encode_reply(kv::Refusal{kOutOfMemory})};
  return Admission{.ended = [memory = memory_, share = *share] { memory->give_back(share); }};
}

SharedBytes ReplyCodec::encode(const Applied& applied) {
  const auto* const reply = std::any_cast<kv::Reply>(&applied.response);
  PROA_ASSERT(reply != nullptr);
  if (const std::size_t bytes = kv::encoded_bytes(*reply); bytes > kCallBytesMax) {
    return kv::encode_reply(kv::Refusal{"ERR executed, but the reply of " + std::to_string(bytes) +
                                        " bytes is too large for a follower to forward; send such "
                                        "commands to the leader"});
  }
  return kv::encode_reply(*reply);
}

Result<Applied> ReplyCodec::decode(const SharedBytes& bytes) {
  PROA_TRY(kv::Reply reply, kv::decode_reply(bytes));
  return Applied{.response = std::move(reply)};
}

}  // namespace proa::server
