#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "kv/data/stream_groups.hpp"
#include "kv/data/stream_id.hpp"
#include "kv/data/stream_producers.hpp"
#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/fn.hpp"

namespace proa::kv {

/// Valid until its stream changes.
class StreamEntry {
 public:
  StreamEntry(StreamId id, std::string_view names, std::string_view values)
      : id_(id), names_(names), values_(values) {}

  StreamId id() const { return id_; }
  std::uint64_t fields() const;
  /// The texts are valid during the visit.
  void for_each(Fn<void(std::string_view name, std::string_view value)> visit) const;

 private:
  friend class Stream;

  StreamId id_;
  std::string_view names_;
  std::string_view values_;
};

/// What a stream knows of entries that it may no longer have.
struct StreamHistory {
  StreamId last_id = {};  ///< no entry has a greater one
  StreamId max_deleted_id = {};
  std::uint64_t entries_added = 0;
};

/// To build one from its parts: `append` the entries, set `history`, and `put` each group, its
/// consumers and its pending entries into `groups`. Threads: as Shared.
class Stream {
 public:
  static constexpr Type kType = Type::stream;
  using Visit = Fn<bool(const StreamEntry&)>;  ///< false ends the visits

  bool empty() const { return false; }
  bool has_entries() const { return size() > 0; }
  std::uint64_t size() const { return entries_.size(); }
  std::uint64_t bytes() const;
  void prefetch() const { entries_.prefetch(); }
  std::string_view encoding() const { return "stream"; }
  void discard(Garbage& garbage) &&;
  void save(PieceSink& sink) const;
  static Result<Stream> load(PieceSource& source);

  void move_times_back(std::int64_t milliseconds);  ///< of deliveries; see Store::restore_at

  StreamId id_at(std::uint64_t rank) const;
  StreamId first_id() const { return has_entries() ? id_at(0) : StreamId{}; }
  std::uint64_t rank_of(StreamId id) const;  ///< the number of entries with lower ids
  std::uint64_t count(StreamRange range) const;
  bool contains(StreamId id) const;
  std::optional<StreamEntry> find(StreamId id) const;
  void for_each(StreamRange range, Visit visit) const;
  void for_each_backwards(StreamRange range, Visit visit) const;

  /// `id` is greater than history.last_id. `fields` has names and values in turn.
  void append(StreamId id, std::span<const std::string_view> fields);
  bool erase(StreamId id);  ///< leaves the history as it is
  void erase_first(std::uint64_t count, Garbage& garbage);

  StreamHistory history = {};
  StreamGroups groups = {};
  StreamProducers producers = {};

 private:
  void append(const StreamEntry& entry);

  Tree entries_ = {};
  Tree layouts_ = {};
};

}  // namespace proa::kv
