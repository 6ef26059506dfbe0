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

/// The messages that XADD has added with IDMP, so that it adds none twice. A message is as old as
/// the id of its entry. Threads: as Shared.
class StreamProducers {
 public:
  struct Message {
    std::string_view producer = {};
    std::string_view name = {};
  };
  struct Limits {
    static constexpr std::int64_t kSecondsMax = 86400;
    static constexpr std::int64_t kMessagesMax = 10000;

    std::uint32_t seconds = 100;
    std::uint32_t messages = 100;  ///< of each producer
    friend bool operator==(const Limits&, const Limits&) = default;
  };

  std::optional<StreamId> find(Message message, UnixTime now) const;
  void add(Message message, StreamId id);  ///< `find` has not found it
  void count_duplicate() { ++duplicates_; }
  void forget_some(UnixTime now);  ///< of those that are too old
  Limits limits() const { return limits_; }
  void set_limits(Limits limits, Garbage& garbage);  ///< other limits forget all messages

  std::uint64_t producers(UnixTime now) const;  ///< takes linear time
  std::uint64_t messages(UnixTime now) const;
  std::uint64_t added() const { return added_; }
  std::uint64_t duplicates() const { return duplicates_; }
  // For DUMP and RESTORE.
  void for_each(Fn<void(Message, StreamId)> visit) const;  ///< by producer, and then by id
  void set_counts(std::uint64_t added, std::uint64_t duplicates);

  std::uint64_t bytes() const { return items_.bytes(); }
  void discard(Garbage& garbage) &&;
  void save(PieceSink& sink) const;
  static Result<StreamProducers> load(PieceSource& source);

 private:
  StreamId oldest_at(UnixTime now) const;
  std::optional<StreamId> find(Message message) const;
  void remember(Message message, StreamId id);
  void forget(Message message, StreamId id);

  Tree items_ = {};
  Limits limits_ = {};
  std::uint64_t added_ = 0;
  std::uint64_t duplicates_ = 0;
};

}  // namespace proa::kv
