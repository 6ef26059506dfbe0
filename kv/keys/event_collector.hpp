#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "kv/events.hpp"
#include "kv/settings.hpp"

namespace proa::kv {

/// Collects the events in which this server has an interest.
class EventCollector {
 public:
  struct Key {
    std::uint8_t database = 0;
    std::string_view name = {};
  };

  const Interest& interest() const { return interest_; }
  void set_interest(Interest interest) { interest_ = interest; }
  Events take() { return std::exchange(events_, {}); }

  /// A keyspace event, if `settings` ask for it.
  void announce(const Settings& settings, Key key, EventClass kind, std::string_view event) {
    if (interest_.messages) add_messages(settings, key, kind, event);
  }
  void publish(std::string_view channel, std::string_view text, bool is_sharded);
  std::size_t messages() const { return events_.messages.size(); }
  /// Moves the messages from `first` on, so that `to` messages are before them.
  void move_messages(std::size_t first, std::size_t to);

  /// `type` is the one that the key has or had.
  void changed(Key key, Type type, std::uint64_t origin) {
    if (interest_.all_keys || (interest_.collections && is_waited_for(type)))
      add_change(key, origin);
  }
  void replaced_keys() { events_.replaces_keys |= interest_.all_keys || interest_.collections; }

 private:
  static bool is_waited_for(Type type) {
    return type == Type::list || type == Type::sorted_set || type == Type::stream;
  }
  void add_messages(const Settings& settings, Key key, EventClass kind, std::string_view event);
  void add_change(Key key, std::uint64_t origin);

  Interest interest_ = {};
  Events events_ = {};
};

}  // namespace proa::kv
