#include "kv/data/stream_producers.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "kv/data/stream_item.hpp"

namespace proa::kv {
namespace {

/// A message has an item for each order in which it is looked up, in the parts of StreamItem.
enum class MessageOrder : std::uint8_t {
  name,      ///< producer, name, id
  producer,  ///< producer, id, name
  age        ///< id, producer, name
};

StreamItem message_key(MessageOrder order) {
  StreamItem key;
  key.number(std::to_underlying(order));
  return key;
}

std::array<StreamItem, 3> message_items(StreamProducers::Message message, StreamId id) {
  return {message_key(MessageOrder::name).name(message.producer).name(message.name).id(id),
          message_key(MessageOrder::producer).name(message.producer).id(id).name(message.name),
          message_key(MessageOrder::age).id(id).name(message.producer).name(message.name)};
}

StreamItemReader message_reader(std::string_view item) { return StreamItemReader{item.substr(1)}; }

}  // namespace

std::optional<StreamId> StreamProducers::find(Message message, UnixTime now) const {
  const std::optional<StreamId> id = find(message);
  return id && *id >= oldest_at(now) ? id : std::nullopt;
}

void StreamProducers::add(Message message, StreamId id) {
  if (const std::optional<StreamId> too_old = find(message)) forget(message, *too_old);
  const StreamItem prefix = message_key(MessageOrder::producer).name(message.producer);
  if (const PrefixRanks ranks{items_, *prefix}; ranks.count >= limits_.messages) {
    StreamItemReader oldest{items_[ranks.first].substr((*prefix).size())};
    const StreamId oldest_id = oldest.id();
    forget({message.producer, oldest.name()}, oldest_id);
  }
  remember(message, id);
  ++added_;
}

void StreamProducers::forget_some(UnixTime now) {
  for (int left = 2; left > 0 && !items_.empty(); --left) {
    StreamItemReader oldest = message_reader(*items_.lower_bound(*message_key(MessageOrder::age)));
    const StreamId id = oldest.id();
    if (id >= oldest_at(now)) return;
    forget({.producer = oldest.name(), .name = oldest.name()}, id);
  }
}

void StreamProducers::set_limits(Limits limits, Garbage& garbage) {
  if (std::exchange(limits_, limits) != limits) garbage.add(std::exchange(items_, {}));
}

std::uint64_t StreamProducers::producers(UnixTime now) const {
  const StreamItem order = message_key(MessageOrder::producer);
  std::uint64_t count = 0;
  for (Tree::Cursor at = items_.lower_bound(*order); is_at_prefix(at, *order);) {
    const StreamItem prefix = StreamItem{order}.name(message_reader(*at).name());
    if (is_at_prefix(items_.lower_bound(*StreamItem{prefix}.id(oldest_at(now))), *prefix)) ++count;
    at = after_prefix(items_, *prefix);
  }
  return count;
}

std::uint64_t StreamProducers::messages(UnixTime now) const {
  const StreamItem oldest = message_key(MessageOrder::age).id(oldest_at(now));
  return items_.size() - items_.lower_bound(*oldest).rank();
}

void StreamProducers::for_each(Fn<void(Message, StreamId)> visit) const {
  const StreamItem order = message_key(MessageOrder::producer);
  for (Tree::Cursor at = items_.lower_bound(*order); is_at_prefix(at, *order); at.next()) {
    StreamItemReader reader = message_reader(*at);
    const std::string producer = reader.name();
    const StreamId id = reader.id();
    visit({producer, reader.name()}, id);
  }
}

void StreamProducers::set_counts(std::uint64_t added, std::uint64_t duplicates) {
  added_ = added;
  duplicates_ = duplicates;
}

void StreamProducers::discard(Garbage& garbage) && { garbage.add(std::move(items_)); }

void StreamProducers::save(PieceSink& sink) const {
  StreamItem head;
  sink.add(
      *head.number(limits_.seconds).number(limits_.messages).number(added_).number(duplicates_));
  Tree::Cursor at = items_.lower_bound(*message_key(MessageOrder::age));
  sink.add_number(items_.size() - at.rank());
  for (; at; at.next())
    sink.add(message_reader(*at).rest());
}

Result<StreamProducers> StreamProducers::load(PieceSource& source) {
  PROA_TRY(const std::string_view head_piece, source.next());
  StreamItemReader head{head_piece};
  const std::uint64_t seconds = head.number();
  const std::uint64_t messages = head.number();
  StreamProducers all;
  all.limits_ = {static_cast<std::uint32_t>(seconds), static_cast<std::uint32_t>(messages)};
  all.added_ = head.number();
  all.duplicates_ = head.number();
  if (!head.has_read_all() || seconds - 1 >= Limits::kSecondsMax ||
      messages - 1 >= Limits::kMessagesMax) {
    return fail(Errc::corrupt, "invalid limits for the producers of a stream");
  }
  PROA_TRY(const std::uint64_t count, source.next_number());
  for (std::uint64_t done = 0; done < count; ++done) {
    PROA_TRY(const std::string_view piece, source.next());
    StreamItemReader reader{piece};
    const StreamId id = reader.id();
    const std::string producer = reader.name();
    const std::string name = reader.name();
    if (!reader.has_read_all() || all.find({producer, name})) {
      return fail(Errc::corrupt, "invalid message of a stream's producer");
    }
    all.remember({producer, name}, id);
  }
  return all;
}

StreamId StreamProducers::oldest_at(UnixTime now) const {
  const std::int64_t oldest = now.milliseconds - std::int64_t{limits_.seconds} * 1000 + 1;
  return {static_cast<std::uint64_t>(std::max<std::int64_t>(oldest, 0)), 0};
}

std::optional<StreamId> StreamProducers::find(Message message) const {
  const StreamItem key = message_key(MessageOrder::name).name(message.producer).name(message.name);
  const Tree::Cursor at = items_.lower_bound(*key);
  if (!is_at_prefix(at, *key)) return std::nullopt;
  return StreamItemReader{(*at).substr((*key).size())}.id();
}

void StreamProducers::remember(Message message, StreamId id) {
  for (const StreamItem& item : message_items(message, id))
    insert_sorted(items_, *item);
}

void StreamProducers::forget(Message message, StreamId id) {
  for (const StreamItem& item : message_items(message, id))
    erase_by_prefix(items_, *item);
}

}  // namespace proa::kv
