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

std::optional<CombinedWrites::Size> if_it_fits(std::size_t request_bytes,
                                               ValuesOfReply::Count values) {
  if (!values) return std::nullopt;
  const CombinedWrites::Size needed{.request_bytes = request_bytes, .values = *values};
  return needed.fits() ? std::optional{needed} : std::nullopt;
}

}  // namespace

std::optional<CombinedWrites::Size> CombinedWrites::size_of(const DataRequest& write,
                                                            std::size_t request_bytes) {
  return if_it_fits(request_bytes, std::visit(ValuesOfReply{}, write));
}

std::optional<CombinedWrites::Size> CombinedWrites::size_of(const kv::Query& read,
                                                            std::size_t request_bytes) {
  return if_it_fits(request_bytes, ValuesOfReply{}(read));
}

bool CombinedWrites::has_room_for(Size needed, std::uint64_t reply) const {
  return size() < kWritesMax && (taken_ + needed).fits() && reply == first_reply_ + size();
}

void CombinedWrites::add(DataRequest&& write, Size needed, std::vector<SharedBytes>&& arguments,
                         std::uint64_t reply) {
  if (writes_.empty()) {
    first_reply_ = reply;
    writes_.reserve(kWritesMax);
    arguments_.reserve(kWritesMax);
  }
  PROA_ASSERT(has_room_for(needed, reply));
  writes_.push_back(std::move(write));
  arguments_.push_back(std::move(arguments));
  taken_ = taken_ + needed;
}

SharedBytes CombinedWrites::encode() const {
  PROA_ASSERT(size() > 0);
  const auto* const first = std::get_if<kv::Command>(&writes_.front());
  if (size() == 1 && first != nullptr) return kv::encode_command(*first);
  kv::TransactionCommand all;
  all.steps.reserve(size());
  for (const DataRequest& write : writes_)
    all.steps.push_back(step_of(write));
  return kv::encode_command(std::move(all));
}

/// For no combined command it depends on the store.
kv::MemoryNeed CombinedWrites::memory_need() const {
  kv::MemoryNeed all;
  for (const DataRequest& write : writes_) {
    const auto* const command = std::get_if<kv::Command>(&write);
    all += command == nullptr ? kv::MemoryNeed{.does_other = true}
                              : kv::plain_memory_need(*command).value();
  }
  return all;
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
