#include "server/redis/combined_writes.hpp"

#include <string>
#include <utility>

#include "proa/base/assert.hpp"

namespace proa::server {
namespace {

struct MayCombine {
  bool operator()(const kv::SetCommand& command) const { return !command.reply_old_value; }
  bool operator()(const kv::DeleteCommand& command) const { return !command.reply_old_value; }
  bool operator()(const kv::SetDeadlineCommand& command) const { return !command.reply_value; }
  bool operator()(const kv::AddCommand&) const { return true; }
  bool operator()(const kv::AppendCommand&) const { return true; }
  bool operator()(const kv::SetManyCommand&) const { return true; }
  bool operator()(const auto&) const { return false; }
};

}  // namespace

bool CombinedWrites::may_combine(const kv::Command& command, const resp::Request& request) {
  return request.bytes <= kRequestBytesMax && std::visit(MayCombine{}, command);
}

bool CombinedWrites::has_room_for(const resp::Request& request, std::uint64_t reply) const {
  return size() < kWritesMax && request_bytes_ + request.bytes <= kRequestBytesMax &&
         reply == first_reply_ + size();
}

void CombinedWrites::add(kv::Command command, resp::Request& request, std::uint64_t reply) {
  if (commands_.empty()) {
    first_reply_ = reply;
    commands_.reserve(kWritesMax);
    arguments_.reserve(kWritesMax);
  }
  PROA_ASSERT(has_room_for(request, reply));
  commands_.push_back(std::move(command));
  arguments_.push_back(std::move(request.arguments));
  request_bytes_ += request.bytes;
}

SharedBytes CombinedWrites::encode() const {
  PROA_ASSERT(size() > 0);
  return size() == 1 ? kv::encode_command(commands_.front()) : kv::encode_transaction(commands_);
}

Result<kv::Reply> CombinedWrites::reply_to(std::size_t position, Result<kv::Reply>& entry,
                                           std::size_t writes) {
  if (writes == 1 || !entry || std::holds_alternative<kv::Refusal>(*entry)) return entry;
  auto* const replies = std::get_if<kv::Replies>(&*entry);
  if (replies != nullptr && replies->all.size() == writes)
    return kv::reply_of(std::move(replies->all[position]));
  return fail(Error{.code = Errc::protocol_error,
                    .outcome = Outcome::unknown,
                    .detail = "the leader's reply does not fit the " + std::to_string(writes) +
                              " writes of its entry"});
}

}  // namespace proa::server
