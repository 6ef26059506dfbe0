#pragma once

#include <cstdint>
#include <string_view>

#include "kv/data/value.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/ids.hpp"

namespace proa::kv {

/// All that the table has for one key, in one allocation: name, deadline, and a short string or a
/// collection.
class Record {
 public:
  std::string_view name() const;
  Type type() const;
  UnixTime deadline() const;  ///< UnixTime{}: none
  LogIndex modified() const;  ///< index of the entry that last changed the key
  std::uint64_t bytes() const;  ///< of memory, with its share of the table

  std::string_view text() const;    ///< of a string
  SharedBytes shared_text() const;  ///< the same; a short one is copied
  /// nullptr: it has another type.
  template <class Collection>
  const Collection* as() const;
  Value value() const;  ///< takes constant time, but for a short string
};

}  // namespace proa::kv
