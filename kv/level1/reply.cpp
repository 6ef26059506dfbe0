#include "kv/level1/reply.hpp"

#include <utility>

#include "kv/level1/command.hpp"
#include "proa/base/assert.hpp"
#include "proa/base/detail/byte_reader.hpp"
#include "proa/base/detail/byte_writer.hpp"

namespace proa::kv::level1 {
namespace {

constexpr std::size_t kRefusalBytesMax = 4096;
constexpr std::size_t kReplyBytes = 16;  // at most, for a kind and a length or number

/// The position in `Reply`. It is sent to other servers and must not change.
enum class ReplyKind : std::uint8_t { ok, nil, integer, value, values, refusal, replies, parts };
/// The position in `Part`, sent as well.
enum class PartKind : std::uint8_t { array, map, integer, value, word };
constexpr std::uint64_t kPartsMax = 16 * kKeysPerCommandMax;
constexpr std::size_t kWordBytesMax = 64;

ReplyKind kind_of(const StepReply& reply) {
  return std::holds_alternative<Parts>(reply) ? ReplyKind::parts
                                              : static_cast<ReplyKind>(reply.index());
}

void put(ByteWriter&, const Ok&) {}
void put(ByteWriter&, const Nil&) {}
void put(ByteWriter& into, std::int64_t value) { into.u64(static_cast<std::uint64_t>(value)); }
void put(ByteWriter& into, const SharedBytes& value) { into.varbytes(value); }
void put(ByteWriter& into, const Values& values) {
  into.varint(values.size());
  for (const auto& value : values) {
    into.u8(value ? 1 : 0);
    if (value) into.varbytes(*value);
  }
}
void put(ByteWriter& into, const Refusal& refusal) {
  PROA_ASSERT(refusal.text.size() <= kRefusalBytesMax);
  into.varbytes(view_of(refusal.text));
}

void put(ByteWriter& into, const ArrayHead& array) { into.varint(array.elements); }
void put(ByteWriter& into, const MapHead& map) { into.varint(map.pairs); }
void put(ByteWriter& into, const Word& word) {
  PROA_ASSERT(word.text.size() <= kWordBytesMax);
  into.varbytes(view_of(word.text));
}
void put(ByteWriter& into, const Parts& parts) {
  into.varint(parts.all.size());
  for (const Part& part : parts.all) {
    into.u8(static_cast<std::uint8_t>(part.index()));
    std::visit([&](const auto& one) { put(into, one); }, part);
  }
}

void put(ByteWriter& into, const Replies& replies) {
  into.varint(replies.all.size());
  for (const StepReply& step : replies.all) {
    into.u8(static_cast<std::uint8_t>(kind_of(step)));
    std::visit([&](const auto& one) { put(into, one); }, step);
  }
}

Result<StepReply> get_values(ByteReader& from, const SharedBytes& whole) {
  const std::uint64_t count = from.varint(kKeysPerCommandMax);
  Values values;
  for (std::uint64_t i = 0; i < count && !from.failed(); ++i) {
    const std::uint8_t present = from.u8();
    if (present > 1)
      return fail(Errc::corrupt,
                  "a list of values with the unknown mark " + std::to_string(present));
    if (present == 0) {
      values.emplace_back(std::nullopt);
      continue;
    }
    const ByteView value = from.varbytes(kValueBytesMax);
    values.emplace_back(SharedBytes{whole.owner(), value});
  }
  return StepReply{std::move(values)};
}

Result<Part> get_part(ByteReader& from, const SharedBytes& whole) {
  const std::uint8_t kind = from.u8();
  switch (static_cast<PartKind>(kind)) {
    case PartKind::array:
      return Part{ArrayHead{from.varint(kPartsMax)}};
    case PartKind::map:
      return Part{MapHead{from.varint(kPartsMax)}};
    case PartKind::integer:
      return Part{static_cast<std::int64_t>(from.u64())};
    case PartKind::value:
      return Part{SharedBytes{whole.owner(), from.varbytes(kValueBytesMax)}};
    case PartKind::word:
      return Part{Word{std::string{text_of(from.varbytes(kWordBytesMax))}}};
  }
  return fail(Errc::corrupt, "a part of a reply has the unknown kind " + std::to_string(kind));
}

/// Checks that the parts are one whole reply: a client would wait for missing ones.
Result<StepReply> get_parts(ByteReader& from, const SharedBytes& whole) {
  const std::uint64_t count = from.varint(kPartsMax);
  Parts parts;
  std::uint64_t expected = 1;
  for (std::uint64_t i = 0; i < count && expected > 0 && !from.failed(); ++i) {
    PROA_TRY(Part part, get_part(from, whole));
    --expected;
    if (const auto* const array = std::get_if<ArrayHead>(&part)) expected += array->elements;
    if (const auto* const map = std::get_if<MapHead>(&part)) expected += 2 * map->pairs;
    parts.all.push_back(std::move(part));
  }
  PROA_TRY(from.finish_stored());
  if (expected > 0 || parts.all.size() != count)
    return fail(Errc::corrupt, "a reply whose parts do not fit together");
  return StepReply{std::move(parts)};
}

Result<StepReply> get_one(ByteReader& from, std::uint8_t kind, const SharedBytes& whole) {
  switch (static_cast<ReplyKind>(kind)) {
    case ReplyKind::ok:
      return StepReply{Ok{}};
    case ReplyKind::nil:
      return StepReply{Nil{}};
    case ReplyKind::integer:
      return StepReply{static_cast<std::int64_t>(from.u64())};
    case ReplyKind::value:
      return StepReply{
          SharedBytes{whole.owner(), from.varbytes(kValueBytesMax + kDumpFramingBytesMax)}};
    case ReplyKind::refusal:
      return StepReply{Refusal{std::string{text_of(from.varbytes(kRefusalBytesMax))}}};
    case ReplyKind::values:
      return get_values(from, whole);
    case ReplyKind::parts:
      return get_parts(from, whole);
    case ReplyKind::replies:
      break;
  }
  return fail(Errc::corrupt, "a reply of the unknown kind " + std::to_string(kind));
}

Result<Reply> get_replies(ByteReader& from, const SharedBytes& whole) {
  const std::uint64_t count = from.varint(kStepsPerTransactionMax);
  Replies replies;
  for (std::uint64_t i = 0; i < count && !from.failed(); ++i) {
    const std::uint8_t kind = from.u8();
    PROA_TRY(StepReply reply, get_one(from, kind, whole));
    replies.all.push_back(std::move(reply));
  }
  return Reply{std::move(replies)};
}

/// Computes encoded_bytes().
struct Measure {
  std::size_t operator()(const SharedBytes& value) const { return kReplyBytes + value.size(); }
  std::size_t operator()(const Refusal& refusal) const { return kReplyBytes + refusal.text.size(); }
  std::size_t operator()(const Values& values) const {
    std::size_t bytes = kReplyBytes;
    for (const auto& value : values)
      bytes += kReplyBytes + (value ? value->size() : 0);
    return bytes;
  }
  std::size_t operator()(const Word& word) const { return kReplyBytes + word.text.size(); }
  std::size_t operator()(const Parts& parts) const {
    std::size_t bytes = kReplyBytes;
    for (const Part& part : parts.all)
      bytes += std::visit(*this, part);
    return bytes;
  }
  std::size_t operator()(const Replies& replies) const {
    std::size_t bytes = kReplyBytes;
    for (const StepReply& step : replies.all)
      bytes += std::visit(*this, step);
    return bytes;
  }
  std::size_t operator()(const auto&) const { return kReplyBytes; }
};

}  // namespace

Reply reply_of(StepReply reply) {
  return std::visit([]<class One>(One&& one) -> Reply { return std::forward<One>(one); },
                    std::move(reply));
}

std::size_t encoded_bytes(const Reply& reply) { return std::visit(Measure{}, reply); }

SharedBytes encode_reply(const Reply& reply) {
  ByteWriter bytes;
  bytes.u8(static_cast<std::uint8_t>(reply.index()));
  std::visit([&](const auto& one) { put(bytes, one); }, reply);
  return bytes.take();
}

Result<Reply> decode_reply(const SharedBytes& bytes) {
  ByteReader from{bytes};
  const std::uint8_t kind = from.u8();
  const bool of_steps = kind == static_cast<std::uint8_t>(ReplyKind::replies);
  Reply reply;
  if (of_steps) {
    PROA_TRY(reply, get_replies(from, bytes));
  } else {
    PROA_TRY(StepReply one, get_one(from, kind, bytes));
    reply = reply_of(std::move(one));
  }
  from.expect_end();
  PROA_TRY(from.finish_stored());
  return reply;
}

}  // namespace proa::kv::level1
