#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "kv/commands/command.hpp"
#include "kv/keys/databases.hpp"
#include "kv/keys/event_collector.hpp"
#include "kv/keys/keyspace.hpp"
#include "kv/replies.hpp"

namespace proa::kv {

class ScriptHost;

/// Runs one command, of a batch or of a script. Threads: one at a time.
class CommandRunner {
 public:
  struct Outcome {
    Keyspace::Needs needs = {};
    std::optional<Wait> wait = {};
  };

  CommandRunner(Databases& databases, EventCollector& events)
      : databases_(databases), keys_(databases, events) {}

  /// `turn` has the index, the time, the origin, the database and the reply. In an entry the
  /// command is its step at `position`. A command with kScript has a `host`, and runs as a read.
  Outcome run(const Command& command, Args args, Keyspace::Turn turn, std::size_t position,
              ScriptHost* host = nullptr);

  Keyspace& keys() { return keys_; }
  const Keyspace::Counts& counts() const { return keys_.counts(); }

 private:
  bool has_long_key(const Command& command, Args args);

  Databases& databases_;
  Keyspace keys_;
  Random seeds_{0};  ///< for reads
  std::vector<std::size_t> key_positions_ = {};
};

}  // namespace proa::kv
