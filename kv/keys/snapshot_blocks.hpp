#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kv/data/type.hpp"
#include "proa/base/detail/byte_writer.hpp"
#include "proa/base/result.hpp"
#include "proa/port/byte_source.hpp"
#include "proa/port/snapshot_store.hpp"

// The blocks of a snapshot, see snapshot_format.hpp.

namespace proa::kv {

class SnapshotBlockWriter final : public PieceSink {
 public:
  /// `checksum` is that of the header. Unless `splits_records`, only end_record ends a block.
  SnapshotBlockWriter(SnapshotSink& sink, std::uint32_t checksum, bool splits_records)
      : sink_(sink), chain_(checksum), splits_records_(splits_records) {}

  void add(std::string_view piece) override;
  void add_number(std::uint64_t number) override;
  ByteWriter& bytes() { return bytes_; }
  /// False: the sink has failed.
  bool end_record();
  /// Errors: the first one of the sink.
  Result<void> finish();

 private:
  void write_block();

  SnapshotSink& sink_;
  std::uint32_t chain_;
  bool splits_records_;
  ByteWriter bytes_ = {};
  Result<void> written_ = {};
};

/// Reads the contents of all blocks as one sequence. Errors: corrupt; those of the source.
class SnapshotBlockReader final : public PieceSource {
 public:
  SnapshotBlockReader(ByteSource& source, std::uint32_t checksum)
      : source_(source), chain_(checksum) {}

  Result<bool> at_end();
  Result<std::string_view> next() override;
  Result<std::uint64_t> next_number() override;
  Result<std::string_view> raw(std::size_t bytes);  ///< valid until the next call
  Result<std::string> take(std::size_t bytes);

  void set_room(std::uint64_t bytes) { room_ = bytes; }  ///< of memory, for the next record
  Result<void> expect_room(std::uint64_t bytes) override;
  bool has_lacked_room() const { return has_lacked_room_; }

 private:
  Result<void> read_block();
  Result<void> expect_more();

  ByteSource& source_;
  std::uint32_t chain_;
  std::vector<std::byte> block_ = {};
  std::string_view rest_ = {};  ///< of `block_`
  std::string joined_ = {};     ///< a piece that lies in several blocks
  std::uint64_t room_ = UINT64_MAX;
  bool has_lacked_room_ = false;
  bool has_ended_ = false;
};

Result<void> read_snapshot_bytes(ByteSource& source, std::span<std::byte> buffer);
/// Says that the snapshot has this problem, and what to do.
Error damaged_snapshot(const std::string& problem);

}  // namespace proa::kv
