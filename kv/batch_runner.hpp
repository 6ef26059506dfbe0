#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "kv/batch.hpp"
#include "kv/keys/databases.hpp"
#include "kv/keys/event_collector.hpp"
#include "kv/keys/keyspace.hpp"
#include "kv/keys/prefetcher.hpp"
#include "kv/replies.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/time.hpp"

namespace proa::kv {

/// Runs the commands of decoded batches. Threads: one at a time.
class BatchRunner {
 public:
  /// `clock` may be empty.
  BatchRunner(Databases& databases, EventCollector& events, Fn<Instant()> clock)
      : databases_(databases), keys_(databases, events), clock_(std::move(clock)) {}

  /// Removes some expired keys, and runs an entry at the time of the log. `replies` is nullptr if
  /// none are wanted.
  void apply(const Batch& batch, LogIndex index, Replies* replies);
  /// See Store::Reader::answer.
  std::optional<Replies> answer(const Batch& batch, UnixTime now, std::size_t reply_bytes);
  void touch(const Batch& batch, UnixTime now);

  /// A long batch prefetches its own keys. Those of several short ones go together: add them, and
  /// call prefetch() before the first runs.
  void add_to_prefetch(const Batch& batch);
  void prefetch() { prefetcher_.run(); }

  const Keyspace::Counts& counts() const { return keys_.counts(); }

 private:
  struct Outcome {
    Keyspace::Needs needs = {};
    std::optional<Wait> wait = {};
  };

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
  /// Nothing: that depends on a later time than the log has.
  std::optional<bool> has_watched_changes(const Batch& batch, UnixTime now);
  void begin_replies(const Batch& batch, Replies& replies);
  /// `turn` has the index, the time and the origin.
  Outcome run(const Batch& batch, std::size_t position, Keyspace::Turn turn, Replies* replies);
  bool may_hold(std::span<const ReplyBytes::Inserted> strings);
  bool has_long_key(const Command& command, Args args);
  std::uint32_t lap();
  void add_keys(const Batch& batch, std::size_t first_step);

  Databases& databases_;
  Keyspace keys_;
  Fn<Instant()> clock_;
  Instant lap_start_ = {};
  std::size_t reply_text_max_ = 0;
  HeldStrings held_ = {};  ///< the long strings in the replies of this batch
  std::size_t held_bytes_ = 0;
  Random seeds_{0};  ///< for reads
  Prefetcher prefetcher_ = {};
  std::vector<std::size_t> key_positions_ = {};
};

}  // namespace proa::kv
