#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "proa/base/bytes.hpp"
#include "proa/base/result.hpp"

namespace proa {

struct KeyValue {
  std::string key = {};
  SharedBytes value = {};
};

/// A few small values that must survive a crash: term, vote, identity. Blocking. Threads: open
/// before all others; get and set on the log lane. Errors: io_error, corrupt.
class StableStore {
 public:
  virtual ~StableStore() = default;
  /// Syncs the stored values: after a crash of the process they may exist only in the page cache.
  virtual Result<void> open() = 0;
  virtual Result<std::optional<SharedBytes>> get(std::string_view key) const = 0;
  /// Stores all values or none; they are durable on return. Other keys keep their values.
  virtual Result<void> set(std::span<const KeyValue> values) = 0;
  /// As LogStore::is_in_place. Any thread.
  virtual std::optional<bool> is_in_place() const { return std::nullopt; }
};

}  // namespace proa
