#pragma once

#include <boost/json.hpp>
#include <string_view>

#include "proa/base/detail/ascii.hpp"

namespace proa::store {

/// The value of a key in upper or lower case, as Go reads it. nullptr: absent or null.
inline const boost::json::value* find_member(const boost::json::object& object,
                                             std::string_view name) {
  for (const auto& [key, value] : object) {
    if (equal_ignoring_case({key.data(), key.size()}, name) && !value.is_null()) return &value;
  }
  return nullptr;
}

}  // namespace proa::store
