#pragma once

#include <cstdint>

#include "kv/batch.hpp"

namespace proa::kv {

class Store;

/// An estimate of the memory that a batch adds to the store, from the rows of its commands. It
/// never changes what a command does.
struct MemoryNeed {
  std::uint64_t bytes = 0;
  /// Further bytes that are possible only because the store is busy or other batches are open.
  std::uint64_t guessed_bytes = 0;
  std::uint64_t value_bytes = 0;  ///< of the largest value that it may make
  bool stores = false;            ///< one of its commands may add data
  bool depends_on_store = false;  ///< a short command of it may add much
  bool has_script = false;        ///< the store limits what it adds; see ScriptMemory
};

/// `open_value_bytes`: of the largest value that earlier batches, which the store has not applied
/// yet, may make. Never waits for the store.
MemoryNeed memory_need(const Batch& batch, const Store& store, std::uint64_t open_value_bytes);

}  // namespace proa::kv
