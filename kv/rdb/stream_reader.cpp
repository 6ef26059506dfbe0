#include <string>
#include <utility>
#include <vector>

#include "kv/rdb/listpack.hpp"
#include "kv/rdb/streams.hpp"
#include "proa/base/detail/byte_order.hpp"

namespace proa::kv::rdb {
namespace {

constexpr std::size_t kRawIdBytes = 16;

StreamId id_of_raw(std::string_view bytes) {
  return {from_big_endian(view_of(bytes).first(8)), from_big_endian(view_of(bytes).last(8))};
}

/// Appends the entries of one node to a stream.
class StreamNodeReader {
 public:
  StreamNodeReader(Reader& from, Stream& stream) : from_(from), stream_(stream), elements_(from) {}

  Result<void> read() {
    PROA_TRY(const std::string base, from_.string(kRawIdBytes));
    if (base.size() != kRawIdBytes) return damaged("a node of a stream has no id");
    base_ = id_of_raw(base);
    PROA_TRY(elements_.open());
    PROA_TRY(const std::uint64_t alive, number());
    PROA_TRY(const std::uint64_t deleted, number());
    PROA_TRY(const std::uint64_t names, count_of_fields());
    PROA_TRY(names_, texts(names));
    PROA_TRY(expect(0));
    const std::uint64_t size_before = stream_.size();
    std::uint64_t entries = 0;
    for (; !elements_.at_end(); ++entries)
      PROA_TRY(entry());
    if (stream_.size() - size_before != alive || entries - alive != deleted)
      return damaged("a node of a stream has a wrong count");
    return {};
  }

 private:
  Result<void> entry() {
    PROA_TRY(const std::int64_t flags, elements_.next_integer());
    if ((flags & ~(kDeletedEntry | kSameNames)) != 0) return damaged("an entry has unknown flags");
    PROA_TRY(const std::uint64_t milliseconds, number());
    PROA_TRY(const std::uint64_t sequence, number());
    const bool has_names = (flags & kSameNames) == 0;
    PROA_TRY(const std::uint64_t count, has_names ? count_of_fields() : names_.size());
    PROA_TRY(const auto words, texts(has_names ? 2 * count : count));
    PROA_TRY(expect(words.size() + (has_names ? 4 : 3)));
    if ((flags & kDeletedEntry) != 0) return {};

    const StreamId id = {base_.milliseconds + milliseconds, base_.sequence + sequence};
    if (id <= stream_.history.last_id) return damaged("the ids of a stream do not ascend");
    if (count == 0) return damaged("an entry has no field");
    std::vector<std::string_view> fields;
    for (std::size_t i = 0; i < words.size(); ++i) {
      if (!has_names) PROA_TRY(from_.spend(fields.emplace_back(names_[i]).size()));
      fields.emplace_back(words[i]);
    }
    stream_.append(id, fields);
    stream_.history.last_id = id;
    return {};
  }

  Result<std::uint64_t> number() {
    PROA_TRY(const std::int64_t value, elements_.next_integer());
    return static_cast<std::uint64_t>(value);
  }

  Result<std::uint64_t> count_of_fields() {
    PROA_TRY(const std::uint64_t count, number());
    if (count > kArgumentsMax / 2) return damaged("an entry has too many fields");
    return count;
  }

  Result<void> expect(std::uint64_t expected) {
    PROA_TRY(const std::uint64_t found, number());
    if (found != expected) return damaged("an entry of a stream has a wrong end");
    return {};
  }

  /// No entry may be longer than XADD could make it.
  Result<std::vector<std::string>> texts(std::uint64_t count) {
    std::vector<std::string> all;
    std::size_t bytes = 0;
    for (std::uint64_t i = 0; i < count; ++i) {
      PROA_TRY(std::string text, elements_.next());
      bytes += all.emplace_back(std::move(text)).size();
      if (bytes > kBatchBytesMax) return damaged("an entry of a stream is too long");
    }
    return all;
  }

  Reader& from_;
  Stream& stream_;
  Listpack elements_;
  StreamId base_ = {};
  std::vector<std::string> names_ = {};
};

class StreamReader {
 public:
  StreamReader(Reader& from, Encoding encoding) : from_(from), encoding_(encoding) {}

  Result<Stream> read() {
    PROA_TRY(repeat([&] { return StreamNodeReader(from_, stream_).read(); }));
    PROA_TRY(history());
    PROA_TRY(repeat([&] { return group(); }));
    if (encoding_ >= Encoding::stream_with_producers) PROA_TRY(producers());
    return std::move(stream_);
  }

 private:
  /// Reads a number and so many parts, and returns the number.
  template <class ReadOne>
  Result<std::uint64_t> repeat(ReadOne read_one) {
    PROA_TRY(const std::uint64_t count, from_.length());
    for (std::uint64_t i = 0; i < count; ++i)
      PROA_TRY(read_one());
    return count;
  }

  Result<StreamId> id() {
    PROA_TRY(const std::uint64_t milliseconds, from_.length());
    PROA_TRY(const std::uint64_t sequence, from_.length());
    return StreamId{milliseconds, sequence};
  }

  Result<StreamId> raw_id() {
    PROA_TRY(const std::string_view bytes, from_.raw(kRawIdBytes));
    return id_of_raw(bytes);
  }

  Result<UnixTime> unix_time(UnixTime min = {}) {
    PROA_TRY(const std::uint64_t bits, from_.little(8));
    const UnixTime read = {static_cast<std::int64_t>(bits)};
    if (read < min) return damaged("a time is negative");
    return read;
  }

  Result<void> history() {
    PROA_TRY(const std::uint64_t size, from_.length());
    StreamHistory read = {.entries_added = size};
    PROA_TRY(read.last_id, id());
    if (encoding_ >= Encoding::stream_with_history) {
      PROA_TRY(id());  // that of the first entry
      PROA_TRY(read.max_deleted_id, id());
      PROA_TRY(read.entries_added, from_.length());
    }
    if (size != stream_.size() || read.last_id < stream_.history.last_id ||
        read.entries_added < size || read.entries_added > INT64_MAX)
      return damaged("the history of a stream contradicts its entries");
    stream_.history = read;
    return {};
  }

  /// For a stream without a history. Redis trusts the count only at the ends.
  std::int64_t entries_up_to(StreamId last) const {
    const auto size = static_cast<std::int64_t>(stream_.size());
    if (size == 0 || last == stream_.history.last_id) return size;
    if (last > stream_.first_id()) return StreamGroup::kUnknown;
    return last == stream_.first_id() ? 1 : 0;
  }

  Result<void> group() {
    PROA_TRY(const std::string name, from_.string());
    if (stream_.groups.find(name)) return damaged("a group comes twice");
    StreamGroup read = {.name = name};
    PROA_TRY(read.last_delivered, id());
    if (encoding_ >= Encoding::stream_with_history) {
      PROA_TRY(const std::uint64_t entries_read, from_.length());
      read.entries_read = static_cast<std::int64_t>(entries_read);
      if (read.entries_read < StreamGroup::kUnknown) return damaged("a count is negative");
    } else {
      read.entries_read = entries_up_to(read.last_delivered);
    }
    stream_.groups.put(read);

    PROA_TRY(unowned_, repeat([&] { return pending_entry(read); }));
    PROA_TRY(repeat([&] { return consumer(read); }));
    std::uint64_t released = 0;
    if (encoding_ >= Encoding::stream_with_released) {
      PROA_TRY(released, repeat([&] { return unowned_entry(read); }));
    }
    if (released != unowned_) return damaged("a pending entry has no consumer");
    return {};
  }

  Result<void> pending_entry(const StreamGroup& group) {
    PendingEntry entry;
    PROA_TRY(entry.id, raw_id());
    PROA_TRY(entry.delivered, unix_time());
    PROA_TRY(entry.deliveries, from_.length());
    if (stream_.groups.find(group, entry.id)) return damaged("a pending entry comes twice");
    stream_.groups.put(group, entry);
    return {};
  }

  Result<PendingEntry> unowned_entry(const StreamGroup& group) {
    PROA_TRY(const StreamId entry_id, raw_id());
    const auto entry = stream_.groups.find(group, entry_id);
    if (!entry || entry->consumer != 0) return damaged("an entry is not pending, or comes twice");
    return *entry;
  }

  Result<void> consumer(const StreamGroup& group) {
    PROA_TRY(const std::string name, from_.string());
    if (stream_.groups.find(group, name)) return damaged("a consumer comes twice");
    StreamConsumer read = {.name = name};
    PROA_TRY(read.seen, unix_time());
    read.active = read.seen;
    if (encoding_ >= Encoding::stream_with_activity) {
      PROA_TRY(read.active, unix_time(StreamConsumer::kNever));
    }
    stream_.groups.put(group, read);
    const auto take_entry = [&]() -> Result<void> {
      PROA_TRY(PendingEntry entry, unowned_entry(group));
      entry.consumer = read.number;
      stream_.groups.put(group, entry);
      return {};
    };
    PROA_TRY(const std::uint64_t owned, repeat(take_entry));
    unowned_ -= owned;
    return {};
  }

  Result<void> producers() {
    using Limits = StreamProducers::Limits;
    PROA_TRY(const std::uint64_t seconds, from_.length());
    PROA_TRY(const std::uint64_t messages, from_.length());
    if (seconds - 1 >= Limits::kSecondsMax || messages - 1 >= Limits::kMessagesMax)
      return damaged("the limits for producers are invalid");
    Garbage none;
    stream_.producers.set_limits(
        {static_cast<std::uint32_t>(seconds), static_cast<std::uint32_t>(messages)}, none);
    PROA_TRY(repeat([&] { return producer(); }));
    PROA_TRY(const std::uint64_t added, from_.length());
    PROA_TRY(const std::uint64_t duplicates, from_.length());
    stream_.producers.set_counts(added, duplicates);
    return {};
  }

  Result<std::uint64_t> producer() {
    PROA_TRY(const std::string producer_name, from_.string());
    return repeat([&]() -> Result<void> {
      PROA_TRY(const std::string name, from_.string());
      PROA_TRY(const StreamId entry, id());
      PROA_TRY(from_.spend(producer_name.size()));
      if (stream_.producers.find({producer_name, name}, {}))
        return damaged("a message comes twice");
      stream_.producers.add({producer_name, name}, entry);
      return {};
    });
  }

  Reader& from_;
  Encoding encoding_;
  Stream stream_ = {};
  std::uint64_t unowned_ = 0;  ///< pending entries of the present group
};

}  // namespace

Result<Stream> read_stream(Reader& from, Encoding encoding) {
  return StreamReader(from, encoding).read();
}

}  // namespace proa::kv::rdb
