#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "kv/rdb/listpack.hpp"
#include "kv/rdb/streams.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv::rdb {
namespace {

/// Nodes have a fixed number of entries, so their number is known before the first. Large entries
/// get smaller nodes, since a listpack has a limit.
std::uint64_t entries_per_node(const Stream& stream) {
  constexpr std::uint64_t kNodeEntriesMax = 100;  // the default of Redis
  constexpr std::uint64_t kNodeBytesMax = 1U << 20;
  std::uint64_t largest = 1;
  stream.for_each({}, [&](const StreamEntry& entry) {
    std::uint64_t bytes = 0;
    entry.for_each([&](std::string_view name, std::string_view value) {
      bytes += name.size() + value.size();
    });
    largest = std::max(largest, bytes + entry.fields());
    return true;
  });
  return std::clamp<std::uint64_t>(kNodeBytesMax / largest, 1, kNodeEntriesMax);
}

class StreamNodeWriter {
 public:
  StreamNodeWriter(const StreamEntry& first, std::uint64_t entries) : base_(first.id()) {
    elements_.add_count(entries);
    elements_.add_count(0);
    elements_.add_count(first.fields());
    first.for_each([&](std::string_view name, std::string_view /*value*/) {
      elements_.add(names_.emplace_back(name));
    });
    elements_.add_count(0);
  }

  void add(const StreamEntry& entry) {
    const bool has_names = !has_same_names(entry);
    elements_.add_integer(has_names ? 0 : kSameNames);
    elements_.add_count(entry.id().milliseconds - base_.milliseconds);
    elements_.add_count(entry.id().sequence - base_.sequence);
    if (has_names) elements_.add_count(entry.fields());
    entry.for_each([&](std::string_view name, std::string_view value) {
      if (has_names) elements_.add(name);
      elements_.add(value);
    });
    elements_.add_count(has_names ? 2 * entry.fields() + 4 : entry.fields() + 3);
  }

  void write(Writer& into) const {
    into.string(std::string(text_of(big_endian(base_.milliseconds)))
                    .append(text_of(big_endian(base_.sequence))));
    into.string(elements_.finished());
  }

 private:
  bool has_same_names(const StreamEntry& entry) const {
    bool is_same = entry.fields() == names_.size();
    auto expected = names_.begin();
    entry.for_each([&](std::string_view name, std::string_view /*value*/) {
      is_same = is_same && name == *expected++;
    });
    return is_same;
  }

  StreamId base_;
  std::vector<std::string> names_ = {};
  ListpackWriter elements_ = {};
};

class StreamWriter {
 public:
  StreamWriter(Writer& into, const Stream& stream)
      : into_(into), stream_(stream), encoding_(encoding_of_stream(stream)) {}

  void write() {
    nodes();
    into_.length(stream_.size());
    id(stream_.history.last_id);
    if (encoding_ >= Encoding::stream_with_history) {
      id(stream_.first_id());
      id(stream_.history.max_deleted_id);
      into_.length(stream_.history.entries_added);
    }
    into_.length(stream_.groups.size());
    stream_.groups.for_each([&](const StreamGroup& each) {
      group(each);
      return true;
    });
    if (encoding_ >= Encoding::stream_with_producers) producers();
  }

 private:
  void id(StreamId value) {
    into_.length(value.milliseconds);
    into_.length(value.sequence);
  }

  void raw_id(StreamId value) {
    into_.big(value.milliseconds, 8);
    into_.big(value.sequence, 8);
  }

  void time(UnixTime value) { into_.little(static_cast<std::uint64_t>(value.milliseconds), 8); }

  void nodes() {
    const std::uint64_t step = entries_per_node(stream_);
    into_.length((stream_.size() + step - 1) / step);
    for (std::uint64_t first = 0; first < stream_.size(); first += step) {
      const std::uint64_t entries = std::min(step, stream_.size() - first);
      const StreamRange range = {stream_.id_at(first), stream_.id_at(first + entries - 1)};
      StreamNodeWriter node(*stream_.find(range.first), entries);
      stream_.for_each(range, [&](const StreamEntry& entry) {
        node.add(entry);
        return true;
      });
      node.write(into_);
    }
  }

  void group(const StreamGroup& group) {
    into_.string(group.name);
    id(group.last_delivered);
    if (encoding_ >= Encoding::stream_with_history)
      into_.length(static_cast<std::uint64_t>(group.entries_read));
    into_.length(stream_.groups.pending(group));
    stream_.groups.for_each_pending(group, {}, [&](const PendingEntry& entry) {
      raw_id(entry.id);
      time(entry.delivered);
      into_.length(entry.deliveries);
      return true;
    });
    into_.length(stream_.groups.consumers(group));
    stream_.groups.for_each_consumer(group, [&](const StreamConsumer& consumer) {
      into_.string(consumer.name);
      time(consumer.seen);
      if (encoding_ >= Encoding::stream_with_activity) time(consumer.active);
      pending_ids(group, consumer.number);
      return true;
    });
    if (encoding_ >= Encoding::stream_with_released) pending_ids(group, 0);
  }

  void pending_ids(const StreamGroup& group, std::uint64_t consumer) {
    into_.length(stream_.groups.pending_of(group, consumer));
    stream_.groups.for_each_pending_of(group, consumer, {}, [&](const PendingEntry& entry) {
      raw_id(entry.id);
      return true;
    });
  }

  void producers() {
    const StreamProducers& all = stream_.producers;
    std::map<std::string, std::uint64_t, std::less<>> counts;
    all.for_each([&](StreamProducers::Message message, StreamId /*entry*/) {
      ++counts[std::string(message.producer)];
    });
    into_.length(all.limits().seconds);
    into_.length(all.limits().messages);
    into_.length(counts.size());
    all.for_each([&](StreamProducers::Message message, StreamId entry) {
      if (const auto count = counts.find(message.producer); count != counts.end()) {
        into_.string(message.producer);
        into_.length(count->second);
        counts.erase(count);
      }
      into_.string(message.name);
      id(entry);
    });
    into_.length(all.added());
    into_.length(all.duplicates());
  }

  Writer& into_;
  const Stream& stream_;
  Encoding encoding_;
};

}  // namespace

Encoding encoding_of_stream(const Stream& stream) {
  const bool has_history =
      stream.history.max_deleted_id != StreamId{} || stream.history.entries_added != stream.size();
  Encoding oldest = has_history ? Encoding::stream_with_history : Encoding::stream;
  if (stream.producers.limits() != StreamProducers::Limits{} || stream.producers.messages({}) > 0)
    oldest = Encoding::stream_with_producers;
  stream.groups.for_each([&](const StreamGroup& group) {
    oldest = std::max(oldest, Encoding::stream_with_history);
    stream.groups.for_each_consumer(group, [&](const StreamConsumer& consumer) {
      if (consumer.active != consumer.seen)
        oldest = std::max(oldest, Encoding::stream_with_activity);
      return true;
    });
    if (stream.groups.pending_of(group, 0) > 0) oldest = Encoding::stream_with_released;
    return true;
  });
  return oldest;
}

void write_stream(Writer& into, const Stream& stream) { StreamWriter(into, stream).write(); }

}  // namespace proa::kv::rdb
