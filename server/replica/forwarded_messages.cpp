#include "server/replica/forwarded_messages.hpp"

#include "kv/limits.hpp"
#include "proa/transport/calls/call_codec.hpp"

namespace proa::server {
namespace {

SharedBytes part_of(const SharedBytes& body, ByteView part) { return {body.owner(), part}; }

Failure invalid_query(const std::string& why) {
  return refused(Errc::protocol_error, "invalid query in a forwarded read: " + why);
}

/// Before a query that kv has encoded.
constexpr std::uint8_t kEncodedQuery = 255;

Result<kv::Query> read_query(CallReader& reader, const SharedBytes& body) {
  const std::uint8_t kind = reader.u8();
  if (kind == kEncodedQuery) return kv::decode_query(part_of(body, reader.bytes()));
  const std::uint32_t keys = reader.u32();
  if (kind > static_cast<std::uint8_t>(kv::QueryKind::key_count)) {
    return invalid_query("unknown kind " + std::to_string(kind));
  }
  if (keys > kv::kKeysPerCommandMax) return invalid_query(std::to_string(keys) + " keys");
  kv::Query query{.kind = static_cast<kv::QueryKind>(kind)};
  for (std::uint32_t i = 0; i < keys && !reader.failed(); ++i)
    query.keys.push_back(part_of(body, reader.bytes()));
  const bool takes_one_key =
      query.kind == kv::QueryKind::value || query.kind == kv::QueryKind::length;
  if (takes_one_key && keys != 1) {
    return invalid_query(std::to_string(keys) + " keys instead of one");
  }
  return query;
}

}  // namespace

SharedBytes encode_forwarded_read(LogIndex applied, const std::vector<Read>& batch,
                                  const ServerId& follower, Term term) {
  CallWriter writer;
  writer.u64(applied.value).u32(static_cast<std::uint32_t>(batch.size()));
  for (const Read& one : batch)
    writer.u8(kEncodedQuery).bytes(kv::encode_query(one.query));
  return writer.text(follower.value).u64(term.value).take();
}

Result<ForwardedRead> decode_forwarded_read(const SharedBytes& body) {
  CallReader reader{body};
  ForwardedRead read{.applied = LogIndex{reader.u64()}};
  const std::uint32_t count = reader.u32();
  for (std::uint32_t i = 0; i < count && !reader.failed(); ++i) {
    PROA_TRY(kv::Query query, read_query(reader, body));
    read.queries.push_back(std::move(query));
  }
  read.follower = {reader.text()};
  read.term = {reader.u64()};
  PROA_TRY(reader.finish("a forwarded read"));
  return read;
}

SharedBytes encode(const ForwardedAnswer& answer) {
  CallWriter writer;
  writer.u64(answer.index.value).flag(answer.replies.has_value());
  if (answer.replies) {
    writer.u32(static_cast<std::uint32_t>(answer.replies->size()));
    for (const kv::Reply& reply : *answer.replies)
      writer.bytes(kv::encode_reply(reply));
  }
  writer.u64(static_cast<std::uint64_t>(answer.now.unix_seconds)).u32(answer.now.nanoseconds);
  return writer.take();
}

Result<ForwardedAnswer> decode_forwarded_answer(const SharedBytes& body) {
  CallReader reader{body};
  ForwardedAnswer answer{.index = LogIndex{reader.u64()}};
  if (reader.flag()) {
    const std::uint32_t count = reader.u32();
    answer.replies.emplace();
    for (std::uint32_t i = 0; i < count && !reader.failed(); ++i) {
      PROA_TRY(kv::Reply reply, kv::decode_reply(part_of(body, reader.bytes())));
      answer.replies->push_back(std::move(reply));
    }
  }
  answer.now.unix_seconds = static_cast<std::int64_t>(reader.u64());
  answer.now.nanoseconds = reader.u32();
  PROA_TRY(reader.finish("the leader's answer"));
  return answer;
}

}  // namespace proa::server
