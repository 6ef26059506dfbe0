#include "kv/imports/value_parts.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "kv/limits.hpp"

namespace proa::kv {
namespace {

using TakePart = Fn<Result<void>(const Value&)>;

/// Collects elements, and gives each full part away.
template <class Collection>
class PartMaker {
 public:
  PartMaker(std::size_t bytes_max, TakePart& take) : bytes_max_(bytes_max), take_(take) {}

  /// The part for an element of this length.
  Collection& room_for(std::size_t bytes) {
    constexpr std::size_t kElementBytes = 32;
    if (bytes_ > 0 && bytes_ + bytes > bytes_max_) give();
    bytes_ += kElementBytes + bytes;
    return part_;
  }
  bool goes_on() const { return taken_.has_value(); }
  Result<void> finish() {
    give();
    return taken_;
  }

 private:
  void give() {
    const Value full{std::exchange(part_, {})};
    if (taken_) taken_ = take_(full);
    bytes_ = 0;
  }

  std::size_t bytes_max_;
  TakePart& take_;
  Collection part_ = {};
  std::size_t bytes_ = 0;
  Result<void> taken_ = {};
};

// Each add_element serves both to make a part and to add a part to its key.

void add_element(List& list, std::string_view element) { list.push_back(element); }
void add_element(Set& set, std::string_view member) { set.add(member); }
void add_element(SortedSet& set, SortedSet::Element one) { set.add(one.member, one.score); }
void add_element(Hash& hash, const Hash::Field& field) { hash.set(field, {}); }

std::size_t length_of_element(std::string_view text) { return text.size(); }
std::size_t length_of_element(SortedSet::Element one) { return one.member.size(); }
std::size_t length_of_element(const Hash::Field& one) { return one.name.size() + one.value.size(); }

/// `visit` returns whether to go on.
template <class Collection>
void visit_elements(const Collection& collection, const auto& visit) {
  if constexpr (Collection::kType == Type::hash) {
    collection.for_each({}, visit);
  } else {
    for (auto element = collection.at(0); element && visit(*element);)
      element.next();
  }
}

/// A copy of the names and values of an entry.
class EntryFields {
 public:
  explicit EntryFields(const StreamEntry& entry) : id_(entry.id()) {
    entry.for_each([&](std::string_view name, std::string_view value) {
      bytes_ += texts_.emplace_back(name).size();
      bytes_ += texts_.emplace_back(value).size() + 2 * sizeof(std::uint32_t);
    });
  }
  std::size_t bytes() const { return bytes_; }
  void append_to(Stream& stream) const {
    stream.append(id_, std::vector<std::string_view>{texts_.begin(), texts_.end()});
  }

 private:
  StreamId id_;
  std::vector<std::string> texts_ = {};
  std::size_t bytes_ = 0;
};

/// Returns the group with its number in `stream`, which gets it if it lacks it.
StreamGroup group_in(Stream& stream, StreamGroup group) {
  if (const auto found = stream.groups.find(group.name)) return *found;
  group.number = 0;
  stream.groups.put(group);
  return group;
}

/// The same for a consumer.
StreamConsumer consumer_in(Stream& stream, const StreamGroup& group, StreamConsumer consumer) {
  if (const auto found = stream.groups.find(group, consumer.name)) return *found;
  consumer.number = 0;
  stream.groups.put(group, consumer);
  return consumer;
}

/// `room_for` gets the length of each addition, and returns the stream for it.
void copy_group(const StreamGroups& from, const StreamGroup& group, const auto& room_for) {
  const auto copy_pending = [&](const StreamConsumer& owner) {
    from.for_each_pending_of(group, owner.number, {}, [&](PendingEntry entry) {
      Stream& to = room_for(sizeof(PendingEntry));
      const StreamGroup copy = group_in(to, group);
      if (owner.number != 0) entry.consumer = consumer_in(to, copy, owner).number;
      to.groups.put(copy, entry);
      return true;
    });
  };
  group_in(room_for(group.name.size()), group);
  from.for_each_consumer(group, [&](const StreamConsumer& consumer) {
    Stream& to = room_for(consumer.name.size());
    consumer_in(to, group_in(to, group), consumer);
    copy_pending(consumer);
    return true;
  });
  copy_pending(StreamConsumer{});  // the released entries
}

/// As copy_group.
void copy_stream(const Stream& from, const auto& room_for) {
  from.for_each({}, [&](const StreamEntry& entry) {
    const EntryFields fields{entry};
    fields.append_to(room_for(fields.bytes()));
    return true;
  });
  from.groups.for_each([&](const StreamGroup& group) {
    copy_group(from.groups, group, room_for);
    return true;
  });
  const auto producers_in = [&](Stream& to) -> StreamProducers& {
    Garbage none;
    to.producers.set_limits(from.producers.limits(), none);
    return to.producers;
  };
  from.producers.for_each([&](StreamProducers::Message message, StreamId id) {
    producers_in(room_for(message.producer.size() + message.name.size())).add(message, id);
  });
  Stream& last = room_for(0);
  producers_in(last).set_counts(from.producers.added(), from.producers.duplicates());
  last.history = {.last_id = std::max(last.history.last_id, from.history.last_id),
                  .max_deleted_id = from.history.max_deleted_id,
                  .entries_added = std::max(from.history.entries_added, last.size())};
}

struct ValueSplitter {
  std::size_t part_bytes = 0;
  TakePart& take;

  Result<void> operator()(const SharedBytes& text) const {
    for (std::size_t at = 0; at == 0 || at < text.size(); at += part_bytes)
      PROA_TRY(take(text.slice(at, std::min(part_bytes, text.size() - at))));
    return {};
  }

  template <class Collection>
  Result<void> operator()(const Collection& collection) const {
    PartMaker<Collection> parts{part_bytes, take};
    visit_elements(collection, [&](const auto& element) {
      add_element(parts.room_for(length_of_element(element)), element);
      return parts.goes_on();
    });
    return parts.finish();
  }

  Result<void> operator()(const Stream& stream) const {
    PartMaker<Stream> parts{part_bytes, take};
    copy_stream(stream, [&](std::size_t bytes) -> Stream& { return parts.room_for(bytes); });
    return parts.finish();
  }
};

/// The key has the type of the part.
struct ValueExtender {
  Keyspace& keys;
  std::string_view key = {};

  bool operator()(const SharedBytes& part) const {
    const std::size_t before = keys.peek(key)->text().size();
    if (part.size() > kStringBytesMax - before) return false;
    const auto text = keys.write_string(key, before + part.size(), before);
    if (text) std::ranges::copy(text_of(part), text->subspan(before).begin());
    return text.has_value();
  }

  template <class Collection>
  bool operator()(const Collection& part) const {
    Collection& collection = *keys.write<Collection>(key);
    visit_elements(part, [&](const auto& element) {
      add_element(collection, element);
      return true;
    });
    return true;
  }

  bool operator()(const Stream& part) const {
    Stream& stream = *keys.write<Stream>(key);
    if (part.has_entries() && part.first_id() <= stream.history.last_id) return false;
    copy_stream(part, [&](std::size_t /*bytes*/) -> Stream& { return stream; });
    return true;
  }
};

}  // namespace

Result<void> split_value(const Value& value, std::size_t part_bytes, TakePart take) {
  return std::visit(ValueSplitter{part_bytes, take}, value);
}

bool extend_value(Keyspace& keys, std::string_view key, const Value& part) {
  if (keys.peek(key)->type() != static_cast<Type>(part.index())) return false;
  if (!std::visit(ValueExtender{keys, key}, part)) return false;
  keys.changed(key, EventClass::generic, "restore");
  return true;
}

}  // namespace proa::kv
