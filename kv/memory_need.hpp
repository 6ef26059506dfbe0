#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "kv/level1/command.hpp"

namespace proa::kv {

class Store;

/// An estimate of the memory that a command adds to the store. It never changes what the command
/// does.
struct MemoryNeed {
  std::uint64_t bytes = 0;
  std::size_t value_bytes = 0;  ///< of the largest value that it may make
  bool stores = false;          ///< it or one of its steps may add data
  bool does_other = false;      ///< it or one of its steps reads or frees instead

  void operator+=(const MemoryNeed& more);
};

/// `open_value_bytes`: of the largest value that earlier commands, which the store has not applied
/// yet, may make. Never waits for the store.
MemoryNeed memory_need(const Command& command, const Store& store, std::size_t open_value_bytes);
/// Nothing: it depends on the store, as for SETRANGE and COPY.
std::optional<MemoryNeed> plain_memory_need(const Command& command);

}  // namespace proa::kv
