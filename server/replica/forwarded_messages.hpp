#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "proa/base/bytes.hpp"
#include "proa/base/ids.hpp"
#include "proa/base/result.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

// Calls that a follower forwards to the leader for its clients, as bodies of Proa's own protocol
// (proa/transport/calls/call_frames.hpp). Their kinds start at 33; server/admin/call_kinds.hpp has
// those below, and the library forwards writes (proa/node/detail/forwarded_calls.hpp). Replies are
// encoded by kv.
//
//   read  request  u64 applied index of the follower, u32 number of queries, each query; text id
//                  of the follower, u64 its term. A query is u8 255, bytes query. The leader also
//                  reads the form in which followers of commit 69f33143 send the kinds up to
//                  key_count: u8 kind, u32 number of keys, bytes each key
//         answer   u64 read index, u8 whether replies follow; if 1: u32 number of replies, bytes
//                  each reply; if 0: the follower answers from its own store once it has applied
//                  the read index. Then the time of the leader: u64 seconds since 1970,
//                  u32 nanoseconds
//
// The kind 34 must not be reused.

inline constexpr std::uint8_t kCallRead = 33;

struct ForwardedRead {
  LogIndex applied = {};
  std::vector<kv::Query> queries = {};
  ServerId follower = {};
  Term term = {};  ///< of the follower, for Raft::read_index_for
};
SharedBytes encode_forwarded_read(LogIndex applied, const std::vector<Read>& batch,
                                  const ServerId& follower, Term term);

/// The leader's answer to a ForwardedRead.
struct ForwardedAnswer {
  LogIndex index = {};  ///< a store that has applied it includes every write acknowledged before
  std::optional<std::vector<kv::Reply>> replies = {};  ///< in the order of the queries
  WallTime now = {};                                   ///< Raft::now of the leader
};
SharedBytes encode(const ForwardedAnswer& answer);

// Errors: protocol_error, corrupt. Keys and replies point into `body`.
Result<ForwardedRead> decode_forwarded_read(const SharedBytes& body);
Result<ForwardedAnswer> decode_forwarded_answer(const SharedBytes& body);

}  // namespace proa::server
