#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

namespace proa::kv::level1 {

struct Ok {
  friend bool operator==(const Ok&, const Ok&) = default;
};
/// The key does not exist, or the condition of a SET failed.
struct Nil {
  friend bool operator==(const Nil&, const Nil&) = default;
};
/// An error; the command changed nothing. The text starts with an error code of Redis, usually
/// `ERR`.
struct Refusal {
  std::string text = {};
  friend bool operator==(const Refusal&, const Refusal&) = default;
};
using Values = std::vector<std::optional<SharedBytes>>;

/// The start of an array, whose elements follow.
struct ArrayHead {
  std::uint64_t elements = 0;
  friend bool operator==(const ArrayHead&, const ArrayHead&) = default;
};
/// The start of a map, whose keys and values follow in turn.
struct MapHead {
  std::uint64_t pairs = 0;
  friend bool operator==(const MapHead&, const MapHead&) = default;
};
/// A word of the protocol, like the name of a type; it is sent as a simple string.
struct Word {
  std::string text = {};
  friend bool operator==(const Word&, const Word&) = default;
};
using Part = std::variant<ArrayHead, MapHead, std::int64_t, SharedBytes, Word>;
/// One reply with more structure than the others: its parts in the order in which they are sent.
struct Parts {
  std::vector<Part> all = {};
  friend bool operator==(const Parts&, const Parts&) = default;
};

/// The reply to one command or query.
using StepReply = std::variant<Ok, Nil, std::int64_t, SharedBytes, Values, Refusal, Parts>;
/// The replies to the steps of a transaction.
struct Replies {
  std::vector<StepReply> all = {};
  friend bool operator==(const Replies&, const Replies&) = default;
};

/// The reply of the store, the same on every server.
using Reply = std::variant<Ok, Nil, std::int64_t, SharedBytes, Values, Refusal, Replies, Parts>;

Reply reply_of(StepReply reply);

/// At least the size of encode_reply(reply); for limits.
std::size_t encoded_bytes(const Reply& reply);
/// For another server: the position in `Reply`, then the contents.
SharedBytes encode_reply(const Reply& reply);
/// Errors: corrupt. Byte strings point into `bytes`.
Result<Reply> decode_reply(const SharedBytes& bytes);

}  // namespace proa::kv::level1
