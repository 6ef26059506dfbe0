#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "kv/command.hpp"
#include "kv/limits.hpp"
#include "kv/reply.hpp"
#include "server/redis/request_parser.hpp"

namespace proa::server {

/// Consecutive writes of a pipeline that become one entry of the log. Raft and a follower's call to
/// the leader cost more for an entry than the store does for a write. The entry is a transaction,
/// so the format of the log is the same. Threads: the loop.
class CombinedWrites {
 public:
  /// An entry removes at least as many expired keys as its writes can give a deadline.
  static constexpr std::size_t kWritesMax = kv::kDueKeysPerEntryMax;
  static constexpr std::size_t kRequestBytesMax = std::size_t{16} << 10;  ///< of all together

  /// The replies of an entry share the limit for what a follower forwards, and its commands share
  /// kv::kWorkMax. So only common writes with a short reply and without such work are combined.
  static bool may_combine(const kv::Command& command, const resp::Request& request);
  /// The reply to the write at `position`, from the reply to an entry of `writes`. It may move from
  /// `entry`. An error of the entry is that of each write.
  static Result<kv::Reply> reply_to(std::size_t position, Result<kv::Reply>& entry,
                                    std::size_t writes);

  /// `reply`: its number in the ReplyQueue.
  bool has_room_for(const resp::Request& request, std::uint64_t reply) const;
  /// Takes the arguments of the request, since the command points into them.
  void add(kv::Command command, resp::Request& request, std::uint64_t reply);

  std::size_t size() const { return commands_.size(); }
  std::uint64_t first_reply() const { return first_reply_; }  ///< the others follow it
  SharedBytes encode() const;

 private:
  std::vector<kv::Command> commands_ = {};
  std::vector<std::vector<SharedBytes>> arguments_ = {};
  std::size_t request_bytes_ = 0;
  std::uint64_t first_reply_ = 0;
};

}  // namespace proa::server
