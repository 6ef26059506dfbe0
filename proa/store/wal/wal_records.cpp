#include "proa/store/wal/wal_records.hpp"

#include <algorithm>

#include "proa/base/checksum.hpp"
#include "proa/wire/entry_codec.hpp"

namespace proa::store {
namespace {

constexpr std::size_t kCountsBytes = 12;
constexpr std::size_t kRecordBytes = 36;

}  // namespace

void SegmentRecords::add(const BatchRecord& record, const EntriesSummary& entries) {
  const auto number = static_cast<std::uint32_t>(records_.size());
  records_.add(record);
  // After a truncation the previous entry may be of another term than the last batch.
  if (record.kind != BatchKind::entries) term_may_differ_ = true;
  for (const LogPosition& start : entries.term_starts) {
    if (!term_may_differ_ && start.term == term_starts_.back().at.term) continue;
    term_starts_.push_back({.record = number, .at = start});
    term_may_differ_ = false;
  }
  for (const ConfigurationAt& configuration : entries.configurations) {
    configurations_.push_back({.record = number, .at = configuration});
  }
}

EntriesSummary SegmentRecords::entries_of(std::size_t record, const BatchRecord& batch,
                                          Cursor& cursor) const {
  EntriesSummary entries{
      .entries = {.first = batch.first_index, .last = previous(batch.first_index + batch.count)}};
  while (cursor.term_start < term_starts_.size() &&
         term_starts_[cursor.term_start].record == record) {
    entries.term_starts.push_back(term_starts_[cursor.term_start++].at);
  }
  while (cursor.configuration < configurations_.size() &&
         configurations_[cursor.configuration].record == record) {
    entries.configurations.push_back(configurations_[cursor.configuration++].at);
  }
  return entries;
}

std::vector<std::byte> SegmentRecords::encode(std::size_t header_bytes) const {
  ByteWriter rest;
  for (const TermStart& start : term_starts_)
    rest.u32(start.record).u64(start.at.index.value).u64(start.at.term.value);
  for (const ConfigurationIn& configuration : configurations_) {
    rest.u32(configuration.record).u64(configuration.at.index.value);
    rest.bytes(wire::encode_configuration(configuration.at.configuration));
  }

  std::vector<std::byte> bytes;
  bytes.reserve(header_bytes + kCountsBytes + records_.size() * kRecordBytes + rest.size());
  bytes.resize(header_bytes);
  ByteWriter fields;
  for (const std::size_t count : {records_.size(), term_starts_.size(), configurations_.size()})
    fields.u32(static_cast<std::uint32_t>(count));
  bytes.append_range(fields.view());
  BatchRecords::Reader reader{records_};
  for (std::size_t i = 0; i < records_.size(); ++i) {
    const BatchRecord record = reader.next();
    fields.clear();
    fields.u32(static_cast<std::uint32_t>(record.kind)).u64(record.offset);
    fields.u64(record.first_index.value).u64(record.count).u64(record.commit_hint.value);
    bytes.append_range(fields.view());
  }
  bytes.append_range(rest.view());
  return bytes;
}

std::optional<SegmentRecords> SegmentRecords::decode(ByteView bytes) {
  ByteReader reader(bytes);
  SegmentRecords decoded;
  auto records = reader.u32();
  auto term_starts = reader.u32();
  auto configurations = reader.u32();
  for (; records > 0 && !reader.failed(); --records) {
    BatchRecord record;
    record.kind = static_cast<BatchKind>(reader.u32());
    record.offset = reader.u64();
    record.first_index.value = reader.u64();
    record.count = reader.u64();
    record.commit_hint.value = reader.u64();
    decoded.records_.add(record);
  }
  for (; term_starts > 0 && !reader.failed(); --term_starts) {
    TermStart& start = decoded.term_starts_.emplace_back();
    start.record = reader.u32();
    start.at.index.value = reader.u64();
    start.at.term.value = reader.u64();
  }
  for (; configurations > 0 && !reader.failed(); --configurations) {
    ConfigurationIn& configuration = decoded.configurations_.emplace_back();
    configuration.record = reader.u32();
    configuration.at.index.value = reader.u64();
    auto servers = wire::decode_configuration(reader.bytes());
    if (!servers) return std::nullopt;
    configuration.at.configuration = *std::move(servers);
  }
  if (reader.failed() || !reader.at_end()) return std::nullopt;
  return decoded;
}

std::vector<std::byte> encode(const Footer& footer, const SegmentHeader& segment) {
  std::vector<std::byte> bytes = footer.records.encode(kFooterHeaderBytes);
  const ByteView body = ByteView{bytes}.subspan(kFooterHeaderBytes);
  ByteWriter header = begin_header(kFooterHeader, kFooterHeaderBytes);
  header.u64(segment.sequence).u64(footer.last_batch).u64(body.size());
  header.u32(crc32c(body)).u32(footer.last_chain);
  std::ranges::copy(end_header(std::move(header), crc_seed(segment)), bytes.begin());
  return bytes;
}

std::optional<FooterHeader> decode_footer_header(ByteView bytes, const SegmentHeader& segment) {
  if (check_header(bytes, kFooterHeader, crc_seed(segment)) != HeaderState::ok) {
    return std::nullopt;
  }
  ByteReader reader = fields_of(bytes);
  FooterHeader header;
  header.segment = reader.u64();
  header.last_batch = reader.u64();
  header.body_bytes = reader.u64();
  header.body_crc = reader.u32();
  header.last_chain = reader.u32();
  if (reader.failed() || header.segment != segment.sequence) return std::nullopt;
  return header;
}

}  // namespace proa::store
