#pragma once

#include <string_view>
#include <utility>

#include "kv/commands/call.hpp"

namespace proa::kv {

/// Replaces `key` by a list, set or sorted set, or deletes it for an empty one. Replies the size.
template <class Collection>
void store_computed(Call& call, std::string_view key, Collection result, std::string_view event) {
  call.reply.count(result.size());
  if (result.empty()) {
    if (call.keys.erase(key)) call.keys.changed(key, EventClass::generic, "del");
    return;
  }
  call.keys.put(key, Value(std::move(result)));
  EventClass kind = EventClass::sorted_set;
  if constexpr (Collection::kType == Type::list) kind = EventClass::list;
  if constexpr (Collection::kType == Type::set) kind = EventClass::set;
  call.keys.changed(key, kind, event);
}

}  // namespace proa::kv
