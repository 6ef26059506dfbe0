#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "kv/keys/keyspace.hpp"

namespace proa::kv {

/// A value on its way to another key. Redis deletes that key first, so it counts as new, and tells
/// of the old value last.
class KeyTransfer {
 public:
  KeyTransfer(Value value, UnixTime deadline)
      : value_(std::move(value)), type_(static_cast<Type>(value_.index())), deadline_(deadline) {}
  explicit KeyTransfer(const Record& source) : KeyTransfer(source.value(), source.deadline()) {}

  void put(Keyspace& keys, std::string_view key) {
    if (const Record* const old = keys.peek(key)) {
      replaced_ = old->type();
      keys.erase(key);
    }
    keys.put(key, std::move(value_), deadline_);
  }
  void announce(Keyspace& keys, std::string_view key, std::string_view event) const {
    keys.changed(key, EventClass::generic, event);
    if (!replaced_) return;
    keys.notify(key, EventClass::overwritten, "overwritten");
    if (*replaced_ != type_) keys.notify(key, EventClass::type_changed, "type_changed");
  }

 private:
  Value value_;
  Type type_;
  UnixTime deadline_;
  std::optional<Type> replaced_ = {};
};

}  // namespace proa::kv
