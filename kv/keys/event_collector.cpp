#include "kv/keys/event_collector.hpp"

#include <algorithm>
#include <string>

namespace proa::kv {

void EventCollector::add_messages(const Settings& settings, Key key, EventClass kind,
                                  std::string_view event) {
  if ((settings.event_classes >> std::to_underlying(kind) & 1U) == 0) return;
  const auto channel = [&](std::string_view start, std::string_view end) {
    return std::string{start}.append(std::to_string(key.database)).append("__:").append(end);
  };
  if (settings.keyspace_events) publish(channel("__keyspace@", key.name), event, false);
  if (settings.keyevent_events) publish(channel("__keyevent@", event), key.name, false);
}

void EventCollector::publish(std::string_view channel, std::string_view text, bool is_sharded) {
  if (!interest_.messages) return;
  events_.messages.push_back({std::string{channel}, SharedBytes::copy_of(text), is_sharded});
}

void EventCollector::move_messages(std::size_t first, std::size_t to) {
  const auto at = [&](std::size_t position) {
    return events_.messages.begin() + static_cast<std::ptrdiff_t>(position);
  };
  std::rotate(at(to), at(first), events_.messages.end());
}

void EventCollector::add_change(Key key, std::uint64_t origin) {
  if (!events_.changes.empty()) {
    const Events::Change& last = events_.changes.back();
    if (last.database == key.database && last.key == key.name && last.origin == origin) return;
  }
  events_.changes.push_back({key.database, std::string{key.name}, origin});
}

}  // namespace proa::kv
