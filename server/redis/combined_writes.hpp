#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "kv/limits.hpp"
#include "kv/memory_need.hpp"
#include "kv/level1/reply.hpp"
#include "kv/level1/data_commands.hpp"

namespace proa::server {

/// Consecutive writes of a pipeline that become one entry of the log. A read that the log orders
/// counts as a write here, as in OpenWrites. Raft and a follower's call to the leader cost
/// more for an entry than the store does for a write. The entry is a transaction, so the format of
/// the log is the same.
///
/// Writes are combined only under load (RedisServerOptions::open_writes_to_combine). The reads that
/// ClientConnection::move_reads_to_log puts before a write are combined at any load. Each command
/// has its own reply, and a wrong value for one does not stop the others. An error of the cluster
/// applies to all, as does a leader that lacks one of the commands. Threads: the loop.
class CombinedWrites {
 public:
  /// An entry removes at least as many expired keys as its writes can give a deadline.
  static constexpr std::size_t kWritesMax = kv::kDueKeysPerEntryMax;
  static constexpr std::size_t kRequestBytesMax = std::size_t{16} << 10;  ///< of all together
  /// A follower can forward a reply with so many values of any size. The limit holds on the leader
  /// too, since it may be a follower before the entry is appended.
  static constexpr std::size_t kValuesMax = 2;

  /// What writes take of the limits of an entry.
  struct Size {
    std::size_t request_bytes = 0;
    std::size_t values = 0;  ///< that the replies may have

    bool fits() const { return request_bytes <= kRequestBytesMax && values <= kValuesMax; }
    Size operator+(Size more) const {
      return {request_bytes + more.request_bytes, values + more.values};
    }
  };

  /// Empty: the write needs an entry of its own. The commands of an entry share kv::kWorkMax, so
  /// only common ones that take none of it are combined.
  static std::optional<Size> size_of(const DataRequest& write, std::size_t request_bytes);
  static std::optional<Size> size_of(const kv::Query& read, std::size_t request_bytes);
  /// The reply to the write at `position`, from the reply to an entry of `writes`. It may move from
  /// `entry`. An error of the entry is that of each write.
  static Result<kv::Reply> reply_to(std::size_t position, Result<kv::Reply>& entry,
                                    std::size_t writes);

  /// `reply`: its number in the ReplyQueue.
  bool has_room_for(Size needed, std::uint64_t reply) const;
  /// A command points into the arguments of its request.
  void add(DataRequest&& write, Size needed, std::vector<SharedBytes>&& arguments,
           std::uint64_t reply);

  std::size_t size() const { return writes_.size(); }
  std::uint64_t first_reply() const { return first_reply_; }  ///< the others follow it
  SharedBytes encode() const;
  kv::MemoryNeed memory_need() const;

 private:
  std::vector<DataRequest> writes_ = {};
  std::vector<std::vector<SharedBytes>> arguments_ = {};
  Size taken_ = {};
  std::uint64_t first_reply_ = 0;
};

}  // namespace proa::server
