#pragma once

#include <array>
#include <cstddef>
#include <utility>

#include "kv/replies.hpp"

namespace proa::server {

struct Session;

/// A client with more unsent bytes is disconnected when the next message is for it.
inline constexpr std::size_t kUnsentPushBytesMax = std::size_t{32} << 20;

/// False: the client is leaving, perhaps because of this call. `held`: bytes that wait elsewhere.
bool takes_push(Session& session, std::size_t held = 0);

/// A message for many clients. It is encoded at most once for each protocol.
template <class WriteMessage>
class Push {
 public:
  explicit Push(WriteMessage write) : write_(std::move(write)) {}

  const SharedBytes& in(kv::Protocol protocol) {
    SharedBytes& encoded = encoded_.at(protocol == kv::Protocol::resp3 ? 1 : 0);
    if (!encoded.empty()) return encoded;
    kv::ReplyBytes bytes;
    kv::ReplyWriter out{protocol, &bytes};
    write_(out);
    encoded = SharedBytes::take(bytes.inserted.empty() ? std::move(bytes.text) : bytes.joined());
    return encoded;
  }

 private:
  WriteMessage write_;
  std::array<SharedBytes, 2> encoded_ = {};
};

}  // namespace proa::server
