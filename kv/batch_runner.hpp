#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "kv/batch.hpp"
#include "kv/command_runner.hpp"
#include "kv/keys/databases.hpp"
#include "kv/keys/event_collector.hpp"
#include "kv/keys/keyspace.hpp"
#include "kv/keys/prefetcher.hpp"
#include "kv/replies.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/time.hpp"
#include "proa/port/fsm.hpp"

namespace proa::kv {

class ScriptRunner;

/// Runs the commands of decoded batches. Threads: one at a time.
class BatchRunner {
 public:
  /// `clock` may be empty.
  BatchRunner(Databases& databases, EventCollector& events, ScriptRunner& scripts,
              Fn<Instant()> clock)
      : databases_(databases),
        commands_(databases, events),
        keys_(commands_.keys()),
        scripts_(scripts),
        clock_(std::move(clock)) {}

  /// `batch` is the command of `entry`. `replies` is nullptr if none are wanted.
  void apply(const Batch& batch, const Committed& entry, Replies* replies);
  /// What `apply` does before the first command: it moves the time of the log, and removes some
  /// expired keys. The error tells why no command runs.
  std::expected<Keyspace::Turn, Replies::End> begin_entry(const Batch& batch,
                                                          const Committed& entry);
  /// See Store::Reader::answer.
  std::optional<Replies> answer(const Batch& batch, UnixTime now, std::size_t reply_bytes);
  void touch(const Batch& batch, UnixTime now);

  /// A long batch prefetches its own keys. Those of several short ones go together: add them, and
  /// call prefetch() before the first runs.
  void add_to_prefetch(const Batch& batch);
  void prefetch() { prefetcher_.run(); }
  /// Call it before each command that does not run through `apply` or `answer`.
  void prefetch_if_long(const Batch& batch, std::size_t position);

  CommandRunner& commands() { return commands_; }
  const Keyspace::Counts& counts() const { return keys_.counts(); }

 private:
  using Outcome = CommandRunner::Outcome;

  /// Knows strings by their addresses. These differ in every run, so it shows no order.
  class HeldStrings {
   public:
    bool contains(const std::byte* start) const { return addresses_.contains(address_of(start)); }
    void insert(const std::byte* start) { addresses_.insert(address_of(start)); }
    void clear() { addresses_.clear(); }

   private:
    static std::uintptr_t address_of(const std::byte* start) {
      return reinterpret_cast<std::uintptr_t>(start);
    }

    std::set<std::uintptr_t> addresses_;
  };

  void clean_up(LogIndex index, std::size_t commands);
  bool has_other_users(const Batch& batch) const;
  /// Nothing: that depends on a later time than the log has.
  std::optional<bool> has_watched_changes(const Batch& batch, UnixTime now);
  void begin_replies(const Batch& batch, Replies& replies);
  /// `turn` has the index, the time and the origin.
  Outcome run(const Batch& batch, std::size_t position, Keyspace::Turn turn, Replies* replies);
  Keyspace::Needs run_script(const Batch& batch, const Batch::Step& step, Keyspace::Turn turn);
  bool may_hold(std::span<const ReplyBytes::Inserted> strings);
  std::uint32_t lap();
  void add_keys(const Batch& batch, std::size_t first_step);

  Databases& databases_;
  CommandRunner commands_;
  Keyspace& keys_;  ///< of `commands_`
  ScriptRunner& scripts_;
  Fn<Instant()> clock_;
  Instant lap_start_ = {};
  std::size_t reply_text_max_ = 0;
  HeldStrings held_ = {};  ///< the long strings in the replies of this batch
  std::size_t held_bytes_ = 0;
  Prefetcher prefetcher_ = {};
  std::vector<std::size_t> key_positions_ = {};
};

}  // namespace proa::kv
