#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "kv/commands/command.hpp"
#include "kv/replies.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/guarded.hpp"

namespace proa::kv {

/// For Databases::bytes.
struct ScriptMemory {
  std::uint64_t limit = UINT64_MAX;     ///< above it, ScriptHost::lacks_memory
  std::uint64_t capacity = UINT64_MAX;  ///< a script that adds data above it is ended
};

/// Writes the reply to a command with kPubSub. It must not call the store.
using SubscriberCounts = Fn<void(const Command&, Args, ReplyWriter&)>;

/// What the server tells the scripts of a store. Threads: any; no function waits for a script.
struct ScriptControl {
  enum class State : std::uint8_t { idle, busy, killed };

  /// Whether a script was busy. It then changes nothing.
  bool kill() {
    State seen = State::busy;
    return state.compare_exchange_strong(seen, State::killed) || seen == State::killed;
  }

  std::atomic<State> state = State::idle;
  Guarded<ScriptMemory> memory = {};
  Guarded<std::shared_ptr<SubscriberCounts>> subscriber_counts = {};
};

}  // namespace proa::kv
