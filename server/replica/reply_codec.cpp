#include "server/replica/reply_codec.hpp"

#include <algorithm>
#include <any>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "kv/level1/command.hpp"
#include "kv/level1/reply.hpp"
#include "kv/replies.hpp"
#include "proa/transport/call_options.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {
namespace {

/// The first byte of an Error of the store. No encoded reply begins with it.
constexpr std::uint8_t kEncodedError = 254;
/// Of an encoded reply or inserted string, beside its bytes.
constexpr std::size_t kFramingBytesMax = 12;
constexpr std::size_t kTooLargeTextBytesMax = 140;

std::string too_large_text(std::size_t bytes) {
  return "ERR executed, but the reply of " + std::to_string(bytes) +
         " bytes is too large for a follower to forward; send such commands to the leader";
}

std::vector<std::size_t> sizes_of(const kv::Replies& replies) {
  std::vector<std::size_t> sizes;
  auto inserted = replies.bytes.inserted.begin();
  for (std::size_t begin = 0; const kv::Replies::One& one : replies.all) {
    std::size_t& size = sizes.emplace_back(one.end - std::exchange(begin, one.end));
    for (; inserted != replies.bytes.inserted.end() && inserted->at < one.end; ++inserted)
      size += inserted->bytes.size();
  }
  return sizes;
}

/// Which replies must go to save `excess` bytes.
std::vector<bool> largest_of(const std::vector<std::size_t>& sizes, std::size_t excess) {
  std::vector<std::size_t> order(sizes.size());
  std::ranges::iota(order, 0);
  std::ranges::stable_sort(order, std::greater{}, [&](std::size_t reply) { return sizes[reply]; });
  std::vector<bool> is_replaced(sizes.size());
  for (const std::size_t reply : order) {
    if (excess == 0 || sizes[reply] <= kTooLargeTextBytesMax) break;
    is_replaced[reply] = true;
    excess -= std::min(excess, sizes[reply] - kTooLargeTextBytesMax);
  }
  return is_replaced;
}

kv::Replies without_largest(const kv::Replies& replies, std::size_t excess) {
  const std::vector<std::size_t> sizes = sizes_of(replies);
  const std::vector<bool> is_replaced = largest_of(sizes, excess);
  kv::Replies kept{.end = replies.end};
  auto inserted = replies.bytes.inserted.begin();
  for (std::size_t reply = 0; reply < sizes.size(); ++reply) {
    const std::size_t end = replies.all[reply].end;
    if (is_replaced[reply]) {
      kv::ReplyWriter{kv::Protocol::resp2, &kept.bytes}.error(too_large_text(sizes[reply]));
    } else {
      kept.bytes.text += replies.text_of(reply);
    }
    for (; inserted != replies.bytes.inserted.end() && inserted->at < end; ++inserted) {
      if (is_replaced[reply]) continue;
      kept.bytes.inserted.push_back(
          {kept.bytes.text.size() - (end - inserted->at), inserted->bytes});
    }
    kept.close(replies.all[reply].microseconds);
  }
  return kept;
}

SharedBytes encode_for_follower(const Result<kv::Replies>& replies) {
  if (!replies) {
    CallWriter writer;
    encode(replies.error(), writer.u8(kEncodedError));
    return writer.take();
  }
  const std::size_t parts = 2 + replies->all.size() + replies->bytes.inserted.size();
  const std::size_t bytes = replies->bytes.size() + parts * kFramingBytesMax;
  if (bytes <= kCallBytesMax) return kv::encode(*replies);
  return kv::encode(without_largest(*replies, bytes - kCallBytesMax));
}

}  // namespace

Result<ResponseCodec::Admission> ReplyCodec::admit(const SharedBytes& command) {
  const bool is_level_1 = kv::level1::is_entry(command);
  const Result<kv::MemoryNeed> need = need_of(command);
  if (!need) return refused(Errc::unsupported_by_leader, need.error().detail);
  if (memory_ == nullptr) return Admission{};
  PROA_TRY(const auto share, memory_->take(*need, command.size()));
  if (share)
    return Admission{.ended = [memory = memory_, share = *share] { memory->give_back(share); }};
  return Admission{.response = is_level_1
                                   ? kv::level1::encode_reply(kv::level1::Refusal{kOutOfMemory})
                                   : kv::encode({.end = kv::Replies::End::out_of_memory})};
}

/// Also checks that the store can decode the command.
Result<kv::MemoryNeed> ReplyCodec::need_of(const SharedBytes& command) {
  if (kv::level1::is_entry(command)) {
    PROA_TRY(const kv::level1::Command decoded, kv::level1::decode_command(command));
    const std::uint64_t bytes = kv::level1::memory_need(decoded);
    return kv::MemoryNeed{.bytes = bytes, .stores = bytes > 0};
  }
  if (memory_ != nullptr) return memory_->need_of(command);
  PROA_TRY(kv::Batch{}.decode(command));
  return kv::MemoryNeed{};
}

SharedBytes ReplyCodec::encode(const Applied& applied) {
  if (const auto* const replies = std::any_cast<Result<kv::Replies>>(&applied.response))
    return encode_for_follower(*replies);
  const auto* const reply = std::any_cast<kv::level1::Reply>(&applied.response);
  PROA_ASSERT(reply != nullptr);
  if (const std::size_t bytes = kv::level1::encoded_bytes(*reply); bytes > kCallBytesMax)
    return kv::level1::encode_reply(kv::level1::Refusal{too_large_text(bytes)});
  return kv::level1::encode_reply(*reply);
}

Result<Applied> ReplyCodec::decode(const SharedBytes& bytes) {
  CallReader reader{bytes};
  const std::uint8_t first = reader.u8();
  if (first == kv::kEncodedReplies) {
    PROA_TRY(kv::Replies replies, kv::decode_replies(bytes));
    return Applied{.response = Result<kv::Replies>{std::move(replies)}};
  }
  if (first == kEncodedError) {
    Error why = decode_error(reader);
    PROA_TRY(reader.finish("an error of the leader's store"));
    return Applied{.response = Result<kv::Replies>{fail(std::move(why))}};
  }
  PROA_TRY(kv::level1::Reply reply, kv::level1::decode_reply(bytes));
  return Applied{.response = std::move(reply)};
}

}  // namespace proa::server
