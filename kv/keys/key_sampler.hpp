#pragma once

#include <cstdint>

#include "kv/keys/databases.hpp"
#include "proa/base/random.hpp"

namespace proa::kv {

struct DrawnKey {
  std::uint8_t database = 0;
  const Record* record = nullptr;  ///< nullptr: there is no such key
};

/// A random key of all databases. It is quick, but some keys are more likely than others.
DrawnKey draw_key(const Databases& databases, bool only_expiring, Random& random);

}  // namespace proa::kv
