#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kv/events.hpp"
#include "proa/base/result.hpp"

namespace proa::kv {

enum class EvictionPolicy : std::uint8_t {
  noeviction,
  allkeys_lru,
  allkeys_lfu,
  allkeys_lrm,
  allkeys_random,
  volatile_lru,
  volatile_lfu,
  volatile_lrm,
  volatile_random,
  volatile_ttl
};

/// What CONFIG SET stores in the cluster.
struct Settings {
  std::optional<std::uint64_t> memory_max = {};  ///< absent: the limit of each server holds
  EvictionPolicy policy = EvictionPolicy::noeviction;
  std::uint32_t event_classes = 0;  ///< a bit for each EventClass
  bool keyspace_events = false;     ///< K
  bool keyevent_events = false;     ///< E
  std::int64_t slow_microseconds = 10000;
  std::uint64_t slow_commands_max = 128;
  /// A script that takes longer is ended. Redis's busy-reply-threshold and lua-time-limit.
  std::uint64_t script_milliseconds_max = 2000;
  /// By Redis's names, as CONFIG GET has them. Only those that were set; for snapshots and digests.
  std::map<std::string, std::string> changed = {};

  /// All of them but an absent maxmemory, by Redis's names and as CONFIG GET has them.
  std::map<std::string, std::string> shown() const;
  /// Changes nothing if it fails. The error has the text of Redis. Errors: invalid_config.
  Result<void> set(std::string_view name, std::string_view value);
};

}  // namespace proa::kv
