#include "server/replica/forwarded_messages.hpp"

#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {
namespace {

constexpr std::uint8_t kEncodedQuery = 255;

void skip_strings(CallReader& reader, std::uint32_t count) {
  for (; count > 0 && !reader.failed(); --count)
    reader.bytes();
}

}  // namespace

SharedBytes encode(const ForwardedRead& read) {
  CallWriter writer;
  writer.u64(read.applied.value).u32(0).text(read.follower.value).u64(read.term.value);
  if (bits_of(read.interest) == 0 && read.batches.empty()) return writer.take();
  writer.u8(bits_of(read.interest)).u32(static_cast<std::uint32_t>(read.batches.size()));
  for (const ForwardedRead::Batch& batch : read.batches)
    writer.flag(batch.wants_replies).bytes(batch.bytes);
  return writer.take();
}

Result<ForwardedRead> decode_forwarded_read(const SharedBytes& body) {
  CallReader reader{body};
  ForwardedRead read{.applied = LogIndex{reader.u64()}};
  for (std::uint32_t queries = reader.u32(); queries > 0 && !reader.failed(); --queries)
    skip_strings(reader, reader.u8() == kEncodedQuery ? 1 : reader.u32());
  read.follower = {reader.text()};
  read.term = {reader.u64()};
  if (!reader.at_end()) {
    read.interest = interest_of(reader.u8());
    for (std::uint32_t left = reader.u32(); left > 0 && !reader.failed(); --left) {
      const bool wants_replies = reader.flag();
      read.batches.push_back({{body.owner(), reader.bytes()}, wants_replies});
    }
  }
  PROA_TRY(reader.finish("a forwarded read"));
  return read;
}

SharedBytes encode(const ForwardedAnswer& answer) {
  CallWriter writer;
  writer.u64(answer.index.value).flag(false);
  writer.u64(static_cast<std::uint64_t>(answer.now.unix_seconds)).u32(answer.now.nanoseconds);
  if (answer.replies.empty()) return writer.take();
  writer.u32(static_cast<std::uint32_t>(answer.replies.size()));
  for (const SharedBytes& replies : answer.replies)
    writer.bytes(replies);
  return writer.take();
}

Result<ForwardedAnswer> decode_forwarded_answer(const SharedBytes& body) {
  CallReader reader{body};
  ForwardedAnswer answer{.index = LogIndex{reader.u64()}};
  if (reader.flag()) skip_strings(reader, reader.u32());
  answer.now.unix_seconds = static_cast<std::int64_t>(reader.u64());
  answer.now.nanoseconds = reader.u32();
  for (std::uint32_t left = reader.at_end() ? 0 : reader.u32(); left > 0 && !reader.failed();
       --left)
    answer.replies.emplace_back(body.owner(), reader.bytes());
  PROA_TRY(reader.finish("the leader's answer"));
  return answer;
}

Error other_data_error(const std::string& sign) {
  const std::string cause =
      "this server has other data than the leader, after an interrupted restore or a recovery: ";
  return refusal(Errc::corrupt, cause + sign + "; replace this server");
}

std::uint8_t bits_of(kv::Interest interest) {
  return static_cast<std::uint8_t>((interest.messages ? 1U : 0U) |
                                   (interest.collections ? 2U : 0U) |
                                   (interest.all_keys ? 4U : 0U));
}

kv::Interest interest_of(unsigned bits) {
  return {
      .messages = (bits & 1U) != 0, .collections = (bits & 2U) != 0, .all_keys = (bits & 4U) != 0};
}

}  // namespace proa::server
