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
  LittleEndianWriter rest;
  for (const TermStart& start : term_starts_) {
    rest.put(start.record);
    rest.put(start.at.index.value);
    rest.put(start.at.term.value);
  }
  for (const ConfigurationIn& configuration : configurations_) {
    rest.put(configuration.record);
    rest.put(configuration.at.index.value);
    rest.put_string(wire::encode_configuration(configuration.at.configuration));
  }

  LittleEndianWriter writer{header_bytes + kCountsBytes + records_.size() * kRecordBytes +
                            rest.size()};
  writer.put_bytes(std::vector<std::byte>(header_bytes));
  writer.put(static_cast<std::uint32_t>(records_.size()));
  writer.put(static_cast<std::uint32_t>(term_starts_.size()));
  writer.put(static_cast<std::uint32_t>(configurations_.size()));
  BatchRecords::Reader reader{records_};
  for (std::size_t i = 0; i < records_.size(); ++i) {
    const BatchRecord record = reader.next();
    writer.put(static_cast<std::uint32_t>(record.kind));
    writer.put(record.offset);
    writer.put(record.first_index.value);
    writer.put(record.count);
    writer.put(record.commit_hint.value);
  }
  writer.put_bytes(rest.view());
  return std::move(writer).take();
}

std::optional<SegmentRecords> SegmentRecords::decode(ByteView bytes) {
  LittleEndianReader reader(bytes);
  SegmentRecords decoded;
  auto records = reader.get<std::uint32_t>();
  auto term_starts = reader.get<std::uint32_t>();
  auto configurations = reader.get<std::uint32_t>();
  for (; records > 0 && reader.ok(); --records) {
    BatchRecord record;
    record.kind = static_cast<BatchKind>(reader.get<std::uint32_t>());
    record.offset = reader.get<std::uint64_t>();
    record.first_index.value = reader.get<std::uint64_t>();
    record.count = reader.get<std::uint64_t>();
    record.commit_hint.value = reader.get<std::uint64_t>();
    decoded.records_.add(record);
  }
  for (; term_starts > 0 && reader.ok(); --term_starts) {
    TermStart& start = decoded.term_starts_.emplace_back();
    start.record = reader.get<std::uint32_t>();
    start.at.index.value = reader.get<std::uint64_t>();
    start.at.term.value = reader.get<std::uint64_t>();
  }
  for (; configurations > 0 && reader.ok(); --configurations) {
    ConfigurationIn& configuration = decoded.configurations_.emplace_back();
    configuration.record = reader.get<std::uint32_t>();
    configuration.at.index.value = reader.get<std::uint64_t>();
    auto servers = wire::decode_configuration(reader.get_string());
    if (!servers) return std::nullopt;
    configuration.at.configuration = *std::move(servers);
  }
  if (!reader.at_end()) return std::nullopt;
  return decoded;
}

std::vector<std::byte> encode(const Footer& footer, const SegmentHeader& segment) {
  std::vector<std::byte> bytes = footer.records.encode(kFooterHeaderBytes);
  const ByteView body = ByteView{bytes}.subspan(kFooterHeaderBytes);
  LittleEndianWriter header = begin_header(kFooterHeader, kFooterHeaderBytes);
  header.put(segment.sequence);
  header.put(footer.last_batch);
  header.put(static_cast<std::uint64_t>(body.size()));
  header.put(crc32c(body));
  header.put(footer.last_chain);
  std::ranges::copy(end_header(std::move(header), crc_seed(segment)), bytes.begin());
  return bytes;
}

std::optional<FooterHeader> decode_footer_header(ByteView bytes, const SegmentHeader& segment) {
  if (check_header(bytes, kFooterHeader, crc_seed(segment)) != HeaderState::ok) {
    return std::nullopt;
  }
  LittleEndianReader reader = fields_of(bytes);
  FooterHeader header;
  header.segment = reader.get<std::uint64_t>();
  header.last_batch = reader.get<std::uint64_t>();
  header.body_bytes = reader.get<std::uint64_t>();
  header.body_crc = reader.get<std::uint32_t>();
  header.last_chain = reader.get<std::uint32_t>();
  if (!reader.ok() || header.segment != segment.sequence) return std::nullopt;
  return header;
}

}  // namespace proa::store
