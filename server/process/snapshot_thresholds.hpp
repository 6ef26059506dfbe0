#pragma once

#include <cstdint>

#include "proa/model/config.hpp"
#include "server/process/settings.hpp"

namespace proa::server {

struct StoredSizes {
  std::uint64_t data = 0;  ///< memory of keys and values, see kv::Store::bytes
  std::uint64_t disk = 0;  ///< its capacity; 0: unknown
};

/// Sets the two thresholds of `config`, and how often the number of entries is checked. Thresholds
/// that the settings leave open follow the size of the data: a few writes must not rewrite much
/// data, and little data must not keep a long log.
void set_snapshot_thresholds(ReloadableConfig& config, const Settings& settings, StoredSizes sizes);

}  // namespace proa::server
