#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kv/data/type.hpp"
#include "proa/base/bytes.hpp"

namespace proa::kv {

/// The classes of notify-keyspace-events.
enum class EventClass : std::uint8_t {
  generic,
  string,
  list,
  set,
  sorted_set,
  hash,
  stream,
  expired,
  evicted,
  new_key,
  overwritten,
  type_changed
};

/// What the clients of this server need to know. The store collects nothing else.
struct Interest {
  bool messages = false;     ///< a client has subscribed
  bool collections = false;  ///< a client waits: changes of lists, sorted sets and streams
  bool all_keys = false;     ///< a client tracks keys
};

/// What entries have done, in the order of the log.
struct Events {
  /// Of PUBLISH, or a keyspace event.
  struct Message {
    std::string channel = {};
    SharedBytes text = {};
    bool is_sharded = false;
  };
  /// A key was set, changed or deleted.
  struct Change {
    std::uint8_t database = 0;
    std::string key = {};
    std::uint64_t origin = 0;  ///< see Batch::origin
  };

  std::vector<Message> messages = {};
  std::vector<Change> changes = {};
  bool replaces_keys = false;     ///< any key may have changed: FLUSHDB, FLUSHALL, SWAPDB
  bool has_gap = false;           ///< a snapshot has replaced the state, so events are missing
  bool changes_users = false;     ///< see Store::users
  bool changes_settings = false;  ///< see Store::settings

  bool empty() const {
    return messages.empty() && changes.empty() && !replaces_keys && !has_gap && !changes_users &&
           !changes_settings;
  }
};

}  // namespace proa::kv
