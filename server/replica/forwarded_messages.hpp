#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kv/events.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/ids.hpp"
#include "proa/base/result.hpp"
#include "proa/base/time.hpp"

namespace proa::server {

// Calls that a follower forwards to the leader for its clients, as bodies of Proa's own protocol
// (proa/transport/calls/call_frames.hpp). Their kinds start at 33; server/admin/call_kinds.hpp has
// those below, and the library forwards writes (proa/node/detail/forwarded_calls.hpp).
//
//   read  request  u64 applied index of the follower; u32 number of queries, each query; text id
//                  of the follower; u64 its term. Only at level 2, and only if there is one of
//                  them: u8 the interest, bits 0-2; u32 number of batches; each u8 whether
//                  replies are wanted, and bytes the batch
//         answer   u64 read index; u8 whether u32 number of replies to queries and bytes each
//                  reply follow; u64 seconds since 1970 and u32 nanoseconds of the leader. Only
//                  if the request had batches: u32 their number; bytes the replies to each
//
// Only followers of level 1 send queries, and get no replies to them. A query is u8 255 and bytes,
// or u8 another kind, u32 number of keys, bytes each key. The kind 34 must not be reused.
// subscriber_census.hpp has 35 and 36, script_kills.hpp 37.

inline constexpr std::uint8_t kCallRead = 33;

struct ForwardedRead {
  struct Batch {
    SharedBytes bytes = {};
    bool wants_replies = false;  ///< otherwise it only tells that its keys are used
  };
  LogIndex applied = {};
  ServerId follower = {};
  Term term = {};  ///< of the follower, for Raft::read_index_for
  kv::Interest interest = {};
  std::vector<Batch> batches = {};
};
SharedBytes encode(const ForwardedRead& read);

/// The leader's answer to a ForwardedRead.
struct ForwardedAnswer {
  LogIndex index = {};  ///< a store that has applied it includes every write acknowledged before
  WallTime now = {};    ///< Raft::now of the leader
  /// None, or encoded kv::Replies for each batch. Empty bytes: the follower reads its own store.
  std::vector<SharedBytes> replies = {};
};
SharedBytes encode(const ForwardedAnswer& answer);

// Errors: protocol_error. Batches and replies point into `body`.
Result<ForwardedRead> decode_forwarded_read(const SharedBytes& body);
Result<ForwardedAnswer> decode_forwarded_answer(const SharedBytes& body);

/// For a follower whose log contradicts that of its leader.
Error other_data_error(const std::string& sign);

/// A bit for each member of kv::Interest.
std::uint8_t bits_of(kv::Interest interest);
kv::Interest interest_of(unsigned bits);

}  // namespace proa::server
