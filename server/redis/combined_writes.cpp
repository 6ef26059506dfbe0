#include "server/redis/combined_writes.hpp"

#include <string>
#include <utility>

#include "proa/base/assert.hpp"
#include "proa/transport/call_options.hpp"

namespace proa::server {
namespace {

constexpr std::size_t kReplyBytesWithoutValuesMax = 1024;  ///< a number or an error
static_assert(CombinedWrites::kValuesMax * kv::kValueBytesMax +
                  CombinedWrites::kWritesMax * kReplyBytesWithoutValuesMax <=
              kCallBytesMax);

/// The number of values that the reply may have. Empty: the request is not combined.
struct ValuesOfReply {
  using Count = std::optional<std::size_t>;

  Count operator()(const kv::Command& command) const { return std::visit(*this, command); }
  Count operator()(const kv::SetCommand& set) const { return set.reply_old_value ? 1 : 0; }
  Count operator()(const kv::DeleteCommand& del) const { return del.reply_old_value ? 1 : 0; }
  Count operator()(const kv::SetDeadlineCommand& set) const { return set.reply_value ? 1 : 0; }
  Count operator()(const kv::AddCommand&) const { return 0; }
  Count operator()(const kv::AppendCommand&) const { return 0; }
  Count operator()(const kv::SetManyCommand&) const { return 0; }
  Count operator()(const kv::Query& query) const {
    switch (query.kind) {
      case kv::QueryKind::value:
      case kv::QueryKind::values:
        return query.keys.size();
      case kv::QueryKind::exists:
      case kv::QueryKind::length:
      case kv::QueryKind::seconds_left:
      case kv::QueryKind::milliseconds_left:
        return 0;
      default:
        return std::nullopt;
    }
  }
  Count operator()(const auto&) const { return std::nullopt; }
};

}  // namespace

std::optional<CombinedWrites::Size> CombinedWrites::size_of(const DataRequest& write,
                                                            const resp::Request& request) {
  const std::optional<std::size_t> values = std::visit(ValuesOfReply{}, write);
  if (!values) return std::nullopt;
  const Size needed{.request_bytes = request.bytes, .values = *values};
  return needed.fits() ? std::optional{needed} : std::nullopt;
}

bool CombinedWrites::has_room_for(Size needed, std::uint64_t reply) const {
  return size() < kWritesMax && (taken_ + needed).fits() && reply == first_reply_ + size();
}

void CombinedWrites::add(DataRequest&& write, Size needed, resp::Request& request,
                         std::uint64_t reply) {
  if (writes_.empty()) {
    first_reply_ = reply;
    writes_.reserve(kWritesMax);
    arguments_.reserve(kWritesMax);
  }
  PROA_ASSERT(has_room_for(needed, reply));
  reads_[size()] = std::holds_alternative<kv::Query>(write);
  writes_.push_back(std::move(write));
  arguments_.push_back(std::move(request.arguments));
  taken_ = taken_ + needed;
}

SharedBytes CombinedWrites::encode() const {
  PROA_ASSERT(size() > 0);
  if (size() == 1 && !reads_[0]) return kv::encode_command(std::get<kv::Command>(writes_.front()));
  kv::TransactionCommand all;
  all.steps.reserve(size());
  for (const DataRequest& write : writes_)
    all.steps.push_back(step_of(write));
  return kv::encode_command(std::move(all));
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
