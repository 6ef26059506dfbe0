#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kv/data/stream_id.hpp"
#include "kv/data/tree.hpp"
#include "kv/data/type.hpp"
#include "kv/unix_time.hpp"
#include "proa/base/fn.hpp"

namespace proa::kv {

// These structs are copies: a change counts after StreamGroups::put. A `name` points to the name
// that was asked for, or is valid during a visit. A `number` stands for the name inside the tree.
// It differs between the servers, and is 0 before the first `put`.

struct StreamGroup {
  static constexpr std::int64_t kUnknown = -1;

  std::string_view name = {};
  StreamId last_delivered = {};
  std::int64_t entries_read = kUnknown;
  std::uint64_t number = 0;
};

struct StreamConsumer {
  static constexpr UnixTime kNever = {-1};

  std::string_view name = {};
  UnixTime seen = {};
  UnixTime active = kNever;
  std::uint64_t number = 0;
};

/// An entry that was delivered and is not acknowledged.
struct PendingEntry {
  StreamId id = {};
  std::uint64_t consumer = 0;  ///< its number; 0: XNACK has released the entry
  UnixTime delivered = {};     ///< not negative
  std::uint64_t deliveries = 0;
};

/// The consumer groups of a stream. A visit must not change them, and ends when it returns false.
/// Groups and consumers are visited in the order of their names. Threads: as Shared.
class StreamGroups {
 public:
  using PendingVisit = Fn<bool(const PendingEntry&)>;

  std::uint64_t size() const;
  std::optional<StreamGroup> find(std::string_view name) const;
  void for_each(Fn<bool(const StreamGroup&)> visit) const;
  void put(StreamGroup& group);  ///< without a number, its name must be new
  void erase(const StreamGroup& group, Garbage& garbage);

  std::uint64_t consumers(const StreamGroup& group) const;
  std::optional<StreamConsumer> find(const StreamGroup& group, std::string_view name) const;
  /// Valid until the next change. Empty for 0.
  std::string_view name_of(const StreamGroup& group, std::uint64_t consumer) const;
  void for_each_consumer(const StreamGroup& group, Fn<bool(const StreamConsumer&)> visit) const;
  void put(const StreamGroup& group, StreamConsumer& consumer);          ///< as for a group
  void erase(const StreamGroup& group, const StreamConsumer& consumer);  ///< with its entries

  std::uint64_t pending(const StreamGroup& group) const;
  std::uint64_t pending_of(const StreamGroup& group, std::uint64_t consumer) const;
  StreamRange pending_range(const StreamGroup& group) const;  ///< it has pending entries
  std::optional<PendingEntry> find(const StreamGroup& group, StreamId id) const;
  void for_each_pending(const StreamGroup& group, StreamRange range, PendingVisit visit) const;
  void for_each_pending_of(const StreamGroup& group, std::uint64_t consumer, StreamRange range,
                           PendingVisit visit) const;
  /// Released entries first, then by the time of delivery, and then in the order of `put`.
  void for_each_pending_by_age(const StreamGroup& group, PendingVisit visit) const;
  void put(const StreamGroup& group, const PendingEntry& entry);  ///< adds or replaces it
  bool erase(const StreamGroup& group, StreamId id);

  std::uint64_t bytes() const { return items_.bytes(); }
  void discard(Garbage& garbage) &&;
  void save(PieceSink& sink) const;
  static Result<StreamGroups> load(PieceSource& source);
  void move_times_back(std::int64_t milliseconds);

 private:
  Tree items_ = {};
};

}  // namespace proa::kv
