#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "kv/command.hpp"
#include "kv/detail/edited_value.hpp"
#include "kv/detail/prefetcher.hpp"
#include "kv/detail/table.hpp"
#include "kv/limits.hpp"
#include "kv/query.hpp"
#include "kv/reply.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/fn.hpp"
#include "proa/base/guarded.hpp"
#include "proa/port/fsm.hpp"

namespace proa::kv {

/// The key-value state machine, with the strings of Redis. Commands are encoded as in command.hpp,
/// and the response to each is a Reply.
///
/// If a command needs a newer version, the store stops: skipping the command would make this server
/// differ from the others. It then refuses commands, queries and snapshots, and failure() has the
/// reason. A damaged command gets the same refusal on every server.
///
/// Keys expire by the time of the log, so all servers agree: the highest Committed::appended_at
/// since the first command of encoding version 2. It never goes back. A key whose deadline is at or
/// before it is absent for every command and query.
///
/// Threads: as Fsm; all const functions: any. answer, read and failure wait while a batch is
/// applied or another thread reads, which may take seconds.
class Store final : public Fsm {
  struct State;

 public:
  /// Answers queries from one state of the store.
  class Reader {
   public:
    /// As Store::answer. A query that needs `work_max` is refused there, and work() counts that
    /// much.
    std::optional<Reply> answer(const Query& query, WallTime now, std::size_t work_max = kWorkMax);
    std::size_t work() const { return work_; }  ///< of all answers so far, see work_max_of
    std::uint64_t restores() const { return state_.restores; }  ///< as Store::restores
    /// Makes the answers to several queries faster. Call it before the answer to each `position`:
    /// it prefetches a group of them at the first position of that group.
    template <class Request, class QueryOf = std::identity>
    void prefetch(const std::vector<Request>& all, std::size_t position,
                  QueryOf query_of = {}) const {
      Prefetcher{state_.table}.before(all, position, query_of);
    }

   private:
    friend Store;
    explicit Reader(const State& state) : state_(state) {}

    const State& state_;
    std::size_t work_ = 0;
    RangeCopies range_copies_{RangeCopies::kReaderBytesMax};
  };

  /// A transaction is one entry of the log, and each of its steps is a command.
  struct AppliedCounts {
    std::uint64_t entries = 0;
    std::uint64_t commands = 0;  ///< at least one for each entry
    friend bool operator==(const AppliedCounts&, const AppliedCounts&) = default;
  };

  Store() = default;
  /// `stopped` runs once, inside apply or restore, with failure(). The server must then stop.
  /// The store also stops if bytes() exceeds `capacity`, with Errc::invalid_config: the kernel
  /// would kill the process without a word. During a restore the old and the new keys count.
  explicit Store(Fn<void(Error)> stopped, std::uint64_t capacity = UINT64_MAX)
      : stopped_(std::move(stopped)), capacity_(capacity) {}

  void apply(std::span<const Committed> batch, Responses& responses) override;
  /// Copies no keys, see Table.
  Result<std::unique_ptr<Snapshot>> snapshot() override;
  Result<void> restore(ByteSource& source) override;
  /// The same, but the time of the log moves back to `time_max` if it is later. Each key keeps the
  /// time that it has left. Returns the milliseconds by which it has moved. Not for a replica: it
  /// would differ from the others. With `changed_at`, all keys, also absent ones, count as changed
  /// by that entry, so each WATCH with an earlier version fails.
  Result<std::int64_t> restore_at(ByteSource& source, UnixTime time_max, LogIndex changed_at = {});
  /// Each block of a snapshot has a checksum, and only a complete table replaces the old one.
  bool restore_detects_damage() const override { return true; }
  DigestTask digest() override;

  /// Reads the applied state. The caller must make sure that it is new enough.
  Reply answer(const Query& query) const;
  /// The same for a caller whose clock says `now`. std::nullopt: a key that the query reads has
  /// expired by `now`, but not yet in the log; or a key to watch is absent, and the store does not
  /// yet remember deletions. Then append an ExpireCommand, which changes both, and ask again.
  std::optional<Reply> answer(const Query& query, WallTime now) const;
  /// Returns `use(Reader)`. It must not call the store.
  template <class Use>
  auto read(const Use& use) const {
    return state_.with([&](const State& state) { return use(Reader{state}); });
  }
  /// The same, or std::nullopt instead of waiting.
  template <class Use>
  auto try_read(const Use& use) const {
    return state_.try_with([&](const State& state) { return use(Reader{state}); });
  }

  /// 0 for an absent key. std::nullopt instead of waiting.
  std::optional<std::size_t> try_value_bytes(ByteView key) const;

  // These figures are those after the last batch that was applied completely.

  /// With keys that have expired and are not removed yet.
  std::uint64_t key_count() const;
  std::uint64_t expiring_key_count() const;  ///< keys that have a deadline
  /// Keys removed after their deadline since the start.
  std::uint64_t expired_key_count() const;
  /// An estimate of the memory that keys and values use.
  std::uint64_t bytes() const;
  /// The earliest deadline of a stored key, or a past time while memory of deleted keys waits to be
  /// freed. When it is due by its clock, the leader appends an ExpireCommand; more may be needed,
  /// since each entry removes a limited number of keys.
  std::optional<WallTime> next_deadline() const;
  /// UnixTime{} before the first command of encoding version 2.
  UnixTime log_time() const;
  AppliedCounts applied_counts() const;  ///< since the start
  std::uint64_t restores() const;        ///< how often a snapshot has replaced the state

  std::optional<Error> failure() const;

 private:
  struct State {
    Table table = {};
    std::optional<UnixTime> time = {};  ///< of the log; absent before a command of version 2
    std::optional<Error> failure = {};
    AppliedCounts applied = {};
    mutable std::uint64_t answers = 0;  ///< given; each gets another random key
    std::uint64_t restores = 0;

    UnixTime log_time() const { return time.value_or(UnixTime{}); }
  };
  struct Figures {
    std::uint64_t keys = 0;
    std::uint64_t expiring_keys = 0;
    std::uint64_t expired_keys = 0;
    std::uint64_t bytes = 0;
    UnixTime next_deadline = {};
    UnixTime log_time = {};
    AppliedCounts applied = {};
    std::uint64_t restores = 0;
  };
  static Reply apply_one(State& state, const Committed& entry, Result<Command>& command);
  void update_figures(const State& state);
  void report(Error failure);

  Guarded<State> state_;
  Guarded<Figures> figures_;
  Fn<void(Error)> stopped_ = {};
  std::uint64_t capacity_ = UINT64_MAX;
};

}  // namespace proa::kv
