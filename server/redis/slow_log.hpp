#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "proa/base/time.hpp"
#include "server/redis/client_observer.hpp"
#include "server/replica/replica.hpp"

namespace proa::server {

/// The commands of this server's clients that have taken long in the store. Threads: the loop.
class SlowLog {
 public:
  /// Beyond it the oldest entries are dropped, whatever slowlog-max-len says.
  static constexpr std::size_t kBytesMax = std::size_t{16} << 20;

  struct Entry {
    std::uint64_t id = 0;
    std::int64_t unix_seconds = 0;
    std::uint32_t microseconds = 0;
    std::vector<std::string> args = {};
    std::string remote = {};
    std::string client_name = {};

    std::size_t bytes() const;
  };

  /// `recent`: a time shortly before the command.
  bool may_concern(const AnsweredCommand& command, Instant recent) const {
    return command.has_run && (command.microseconds >= microseconds_min_ ||
                               recent >= next_refresh_ || command.row->has(kv::kAdmin));
  }
  void add_if_slow(const Session& session, const AnsweredCommand& command);
  /// Takes over the settings.
  void refresh(const Replica& replica);
  void clear();

  const std::deque<Entry>& entries() const { return entries_; }  ///< the newest first

 private:
  void trim();

  std::deque<Entry> entries_ = {};
  std::size_t bytes_ = 0;
  std::uint64_t next_id_ = 0;
  // Reading the settings takes a lock, so they are kept for a moment.
  std::uint64_t microseconds_min_ = 0;
  std::uint64_t entries_max_ = 0;
  Instant next_refresh_ = {};
};

}  // namespace proa::server
