#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "proa/base/result.hpp"
#include "proa/model/log_summary.hpp"
#include "proa/store/wal/wal_batch_records.hpp"
#include "proa/store/wal/wal_format.hpp"

namespace proa::store {

/// The batches of a segment in order, with the terms and configurations of their entries. The
/// footer of a full segment holds them, so that recovery need not read the entries.
/// Threads: one at a time.
class SegmentRecords {
 public:
  /// `entries` is the summary of the batch.
  void add(const BatchRecord& record, const EntriesSummary& entries);

  /// visit(record, entries) for each batch, in order, until one returns an error.
  template <class F>
  Result<void> for_each(F&& visit) const {
    BatchRecords::Reader reader{records_};
    Cursor cursor;
    for (std::size_t i = 0; i < records_.size(); ++i) {
      const BatchRecord batch = reader.next();
      PROA_TRY(visit(batch, entries_of(i, batch, cursor)));
    }
    return {};
  }

  /// Begins with `header_bytes` zeros, so that a header needs no copy of the rest.
  std::vector<std::byte> encode(std::size_t header_bytes = 0) const;
  static std::optional<SegmentRecords> decode(ByteView bytes);

  friend bool operator==(const SegmentRecords&, const SegmentRecords&) = default;

 private:
  struct TermStart {
    std::uint32_t record = 0;
    LogPosition at = {};
    friend bool operator==(const TermStart&, const TermStart&) = default;
  };
  struct ConfigurationIn {
    std::uint32_t record = 0;
    ConfigurationAt at = {};
    friend bool operator==(const ConfigurationIn&, const ConfigurationIn&) = default;
  };
  struct Cursor {
    std::size_t term_start = 0;
    std::size_t configuration = 0;
  };
  EntriesSummary entries_of(std::size_t record, const BatchRecord& batch, Cursor& cursor) const;

  BatchRecords records_;
  std::vector<TermStart> term_starts_;  ///< only where the term changes
  std::vector<ConfigurationIn> configurations_;
  bool term_may_differ_ = true;  ///< the next batch needs a term start
};

/// Written after the data of a full segment.
struct Footer {
  SegmentRecords records = {};
  std::uint64_t last_batch = 0;
  std::uint32_t last_chain = 0;
};
inline constexpr std::uint16_t kFooterHeaderBytes = 44;

struct FooterHeader {
  std::uint64_t segment = 0;
  std::uint64_t last_batch = 0;
  std::uint64_t body_bytes = 0;
  std::uint32_t body_crc = 0;
  std::uint32_t last_chain = 0;
};

std::vector<std::byte> encode(const Footer& footer, const SegmentHeader& segment);
std::optional<FooterHeader> decode_footer_header(ByteView bytes, const SegmentHeader& segment);

}  // namespace proa::store
