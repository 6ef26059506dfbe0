#include "proa/store/wal/wal_read.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "proa/base/checksum.hpp"
#include "proa/store/format/directory.hpp"
#include "proa/wire/short_entries.hpp"

namespace proa::store {
namespace {

/// For a larger batch, the copy that joins it costs as much as a read of its own.
constexpr std::uint64_t kSmallBatchMax = std::uint64_t{32} << 10;

bool belongs_at(const BatchHeader& header, const BatchPlace& place) {
  return header.segment == place.segment->header.sequence && header.batch == place.batch;
}

/// How many of the first batches are worth one read. The place after a batch tells where it ends.
std::size_t count_adjacent(std::span<const BatchPlace> places) {
  const BatchPlace& first = places.front();
  std::size_t count = 0;
  for (; count + 1 < places.size(); ++count) {
    const BatchPlace& place = places[count];
    const BatchPlace& after = places[count + 1];
    const bool follows = after.segment == place.segment && after.batch == place.batch + 1;
    if (!follows || after.offset - place.offset > kSmallBatchMax) break;
    if (after.offset - first.offset > kJoinedBytesMax) break;
  }
  return count;
}

/// The shortened entries of the batch in `bytes`. Nothing: it is not the whole batch of `place`, or
/// some of its entries are not in the log.
std::optional<ByteView> body_of(ByteView bytes, const BatchPlace& place, std::uint32_t seed) {
  const std::optional<BatchHeader> header = decode_batch_header(bytes, seed);
  if (!header || !belongs_at(*header, place)) return std::nullopt;
  if (header->first_index != place.live.first || header->count != place.live.size())
    return std::nullopt;
  if (header->bytes > bytes.size() - kBatchHeaderBytes) return std::nullopt;
  const ByteView body = bytes.subspan(kBatchHeaderBytes, header->bytes);
  if (crc32c(body, begin_chain(*header)) != header->chain) return std::nullopt;
  if (!wire::begins_with_whole_entry(body)) return std::nullopt;
  return body;
}

/// The bodies of the batches in `bytes`, up to the first that cannot be joined. The last of
/// `places` is the one after `bytes`.
std::vector<ByteView> bodies_in(ByteView bytes, std::span<const BatchPlace> places) {
  const std::uint32_t seed = crc_seed(places.front().segment->header);
  std::vector<ByteView> bodies;
  bodies.reserve(places.size() - 1);
  for (; places.size() > 1; places = places.subspan(1)) {
    const std::size_t size = places[1].offset - places[0].offset;
    const std::optional<ByteView> body = body_of(bytes.first(size), places[0], seed);
    if (!body) break;
    bodies.push_back(*body);
    bytes = bytes.subspan(size);
  }
  return bodies;
}

/// The first entry of each batch is whole, so the result decodes like one batch.
SharedBytes join_bodies(std::span<const ByteView> bodies) {
  std::size_t size = 0;
  for (const ByteView body : bodies)
    size += body.size();
  const auto memory = std::make_shared_for_overwrite<std::byte[]>(size);
  std::byte* end = memory.get();
  for (const ByteView body : bodies)
    end = std::ranges::copy(body, end).out;
  return SharedBytes{memory, ByteView{memory.get(), size}};
}

/// Nothing: the first batch must be read alone.
Result<std::optional<StoredEntries>> read_joined(std::span<const BatchPlace> places,
                                                 LogIndex drop_up_to) {
  const std::size_t count = count_adjacent(places);
  if (count < 2) return std::optional<StoredEntries>{};
  const BatchPlace& first = places.front();
  const File& file = *first.segment->file;
  const std::size_t size = places[count].offset - first.offset;
  const auto bytes = std::make_unique_for_overwrite<std::byte[]>(size);
  PROA_TRY(read_padded(file, first.offset, {bytes.get(), size}));
  const std::vector<ByteView> bodies = bodies_in({bytes.get(), size}, places.first(count + 1));
  if (bodies.empty()) return std::optional<StoredEntries>{};
  const BatchPlace& last = places[bodies.size() - 1];
  if (last.live.last <= drop_up_to)
    drop_read_pages(file, first.offset, places[bodies.size()].offset);
  return std::optional{StoredEntries{{.offset = first.offset,
                                      .first_batch = first.batch,
                                      .last_batch = last.batch,
                                      .range = {first.live.first, last.live.last}},
                                     join_bodies(bodies)}};
}

Result<StoredEntries> read_alone(const BatchPlace& place, LogIndex drop_up_to) {
  const Segment& segment = *place.segment;
  PROA_TRY(FoundBatch batch, read_batch(segment, place.offset));
  if (!batch.whole || !belongs_at(batch.header, place)) {
    return fail(Errc::corrupt, segment.place(place.offset) + ", entry " +
                                   to_string(place.live.first) +
                                   (batch.whole ? ": found another batch there"
                                                : ": the batch does not match its checksum"));
  }
  if (place.live.last <= drop_up_to) {
    const std::uint64_t end = place.offset + kBatchHeaderBytes + batch.header.bytes;
    drop_read_pages(*segment.file, place.offset, segment.next_batch_offset(end));
  }
  return StoredEntries{place.offset, std::move(batch)};
}

}  // namespace

Result<StoredEntries> read_batches(std::span<const BatchPlace> places, LogIndex drop_up_to) {
  PROA_ASSERT(!places.empty());
  PROA_TRY(std::optional<StoredEntries> joined, read_joined(places, drop_up_to));
  if (joined) return *std::move(joined);
  return read_alone(places.front(), drop_up_to);
}

}  // namespace proa::store
