#include "kv/reply.hpp"

#include <utility>

#include "kv/detail/byte_reader.hpp"
#include "kv/detail/byte_writer.hpp"
#include "kv/limits.hpp"
#include "proa/base/assert.hpp"

namespace proa::kv {
namespace {

constexpr std::size_t kRefusalBytesMax = 4096;
constexpr std::size_t kReplyBytes = 16;  // at most, for a kind and a length or number

/// The position in `Reply`. It is sent to other servers and must not change.
enum class Kind : std::uint8_t { ok, nil, integer, value, values, refusal, replies, parts };
/// The position in `Part`, sent as well.
enum class PartKind : std::uint8_t { array, map, integer, value, word };
constexpr std::uint64_t kPartsMax = 16 * kKeysPerCommandMax;
constexpr std::size_t kWordBytesMax = 64;

Kind kind_of(const StepReply& reply) {
  return std::holds_alternative<Parts>(reply) ? Kind::parts : static_cast<Kind>(reply.index());
}

void put(ByteWriter&, const Ok&) {}
void put(ByteWriter&, const Nil&) {}
void put(ByteWriter& into, std::int64_t value) { into.fixed64(static_cast<std::uint64_t>(value)); }
void put(ByteWriter& into, const SharedBytes& value) { into.string(value); }
void put(ByteWriter& into, const Values& values) {
  into.number(values.size());
  for (const auto& value : values) {
    into.byte(value ? 1 : 0);
    if (value) into.string(*value);
  }
}
void put(ByteWriter& into, const Refusal& refusal) {
  PROA_ASSERT(refusal.text.size() <= kRefusalBytesMax);
  into.string(view_of(refusal.text));
}

void put(ByteWriter& into, const ArrayHead& array) { into.number(array.elements); }
void put(ByteWriter& into, const MapHead& map) { into.number(map.pairs); }
void put(ByteWriter& into, const Word& word) {
  PROA_ASSERT(word.text.size() <= kWordBytesMax);
  into.string(view_of(word.text));
}
void put(ByteWriter& into, const Parts& parts) {
  into.number(parts.all.size());
  for (const Part& part : parts.all) {
    into.byte(static_cast<std::uint8_t>(part.index()));
    std::visit([&](const auto& one) { put(into, one); }, part);
  }
}

void put(ByteWriter& into, const Replies& replies) {
  into.number(replies.all.size());
  for (const StepReply& step : replies.all) {
    into.byte(static_cast<std::uint8_t>(kind_of(step)));
    std::visit([&](const auto& one) { put(into, one); }, step);
  }
}

Result<StepReply> get_values(ByteReader& from, const SharedBytes& whole) {
  PROA_TRY(const std::uint64_t count, from.number(kKeysPerCommandMax));
  Values values;
  for (std::uint64_t i = 0; i < count; ++i) {
    PROA_TRY(const std::uint8_t present, from.byte());
    if (present > 1)
      return fail(Errc::corrupt,
                  "a list of values with the unknown mark " + std::to_string(present));
    if (present == 0) {
      values.emplace_back(std::nullopt);
      continue;
    }
    PROA_TRY(const ByteView value, from.string(kValueBytesMax));
    values.emplace_back(SharedBytes{whole.owner(), value});
  }
  return StepReply{std::move(values)};
}

Result<Part> get_part(ByteReader& from, const SharedBytes& whole) {
  PROA_TRY(const std::uint8_t kind, from.byte());
  switch (static_cast<PartKind>(kind)) {
    case PartKind::array: {
      PROA_TRY(const std::uint64_t elements, from.number(kPartsMax));
      return Part{ArrayHead{elements}};
    }
    case PartKind::map: {
      PROA_TRY(const std::uint64_t pairs, from.number(kPartsMax));
      return Part{MapHead{pairs}};
    }
    case PartKind::integer: {
      PROA_TRY(const std::uint64_t value, from.fixed64());
      return Part{static_cast<std::int64_t>(value)};
    }
    case PartKind::value: {
      PROA_TRY(const ByteView value, from.string(kValueBytesMax));
      return Part{SharedBytes{whole.owner(), value}};
    }
    case PartKind::word: {
      PROA_TRY(const ByteView text, from.string(kWordBytesMax));
      return Part{Word{std::string{text_of(text)}}};
    }
  }
  return fail(Errc::corrupt, "a part of a reply has the unknown kind " + std::to_string(kind));
}

/// Checks that the parts are one whole reply: a client would wait for missing ones.
Result<StepReply> get_parts(ByteReader& from, const SharedBytes& whole) {
  PROA_TRY(const std::uint64_t count, from.number(kPartsMax));
  Parts parts;
  std::uint64_t expected = 1;
  for (std::uint64_t i = 0; i < count && expected > 0; ++i) {
    PROA_TRY(Part part, get_part(from, whole));
    --expected;
    if (const auto* const array = std::get_if<ArrayHead>(&part)) expected += array->elements;
    if (const auto* const map = std::get_if<MapHead>(&part)) expected += 2 * map->pairs;
    parts.all.push_back(std::move(part));
  }
  if (expected > 0 || parts.all.size() != count)
    return fail(Errc::corrupt, "a reply whose parts do not fit together");
  return StepReply{std::move(parts)};
}

Result<StepReply> get_one(ByteReader& from, std::uint8_t kind, const SharedBytes& whole) {
  switch (static_cast<Kind>(kind)) {
    case Kind::ok:
      return StepReply{Ok{}};
    case Kind::nil:
      return StepReply{Nil{}};
    case Kind::integer: {
      PROA_TRY(const std::uint64_t value, from.fixed64());
      return StepReply{static_cast<std::int64_t>(value)};
    }
    case Kind::value: {
      PROA_TRY(const ByteView value, from.string(kValueBytesMax + kDumpFramingBytesMax));
      return StepReply{SharedBytes{whole.owner(), value}};
    }
    case Kind::refusal: {
      PROA_TRY(const ByteView text, from.string(kRefusalBytesMax));
      return StepReply{Refusal{std::string{text_of(text)}}};
    }
    case Kind::values:
      return get_values(from, whole);
    case Kind::parts:
      return get_parts(from, whole);
    case Kind::replies:
      break;
  }
  return fail(Errc::corrupt, "a reply of the unknown kind " + std::to_string(kind));
}

Result<Reply> get_replies(ByteReader& from, const SharedBytes& whole) {
  PROA_TRY(const std::uint64_t count, from.number(kStepsPerTransactionMax));
  Replies replies;
  for (std::uint64_t i = 0; i < count; ++i) {
    PROA_TRY(const std::uint8_t kind, from.byte());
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
  bytes.byte(static_cast<std::uint8_t>(reply.index()));
  std::visit([&](const auto& one) { put(bytes, one); }, reply);
  return bytes.take();
}

Result<Reply> decode_reply(const SharedBytes& bytes) {
  ByteReader from{bytes};
  PROA_TRY(const std::uint8_t kind, from.byte());
  const bool of_steps = kind == static_cast<std::uint8_t>(Kind::replies);
  Reply reply;
  if (of_steps) {
    PROA_TRY(reply, get_replies(from, bytes));
  } else {
    PROA_TRY(StepReply one, get_one(from, kind, bytes));
    reply = reply_of(std::move(one));
  }
  PROA_TRY(from.expect_end());
  return reply;
}

}  // namespace proa::kv
