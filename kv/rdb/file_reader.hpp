#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "kv/rdb/record_reader.hpp"
#include "proa/port/byte_source.hpp"

namespace proa::kv::rdb {

inline constexpr std::size_t kFileHeaderBytes = 9;

/// Whether a file with these first bytes claims to be an RDB file.
bool has_file_header(std::string_view start);

/// A place between two records. A reader can begin there.
struct FilePlace {
  std::uint64_t offset = 0;
  std::uint64_t checksum = 0;  ///< of the bytes before it
  std::uint16_t version = 0;
  std::uint64_t database = 0;
};

/// Reads an RDB file of Redis or Valkey, or a range of it. It holds one record at a time. Errors of
/// all functions: corrupt; unsupported_protocol; those of the source.
class FileReader {
 public:
  /// `source` has the bytes from `begin` up to the offset `end`. With FilePlace{}, call
  /// read_header() first.
  FileReader(ByteSource& source, FilePlace begin, std::uint64_t end);
  FileReader(const FileReader&) = delete;
  FileReader& operator=(const FileReader&) = delete;

  Result<void> read_header();
  /// An EndRecord comes only if the checksum fits and no byte follows.
  Result<FileRecord> next();
  /// After an error, tells a damaged file from one that has something unknown: it reads the rest,
  /// which must end with Opcode::end and the right checksum, or 0.
  bool is_intact();

  std::uint64_t offset() const { return bytes_.offset(); }
  std::uint64_t database() const { return records_.database(); }
  FilePlace place();
  /// What the records so far have expanded to, see Reader::spend.
  std::uint64_t expanded_bytes() const { return budget_bytes_ - reader_.budget_bytes(); }

 private:
  class Buffer final : public Source {
   public:
    Buffer(ByteSource& source, FilePlace begin, std::uint64_t end)
        : source_(source), start_(begin.offset), end_(end), checksum_(begin.checksum) {}
    Result<std::string_view> take(std::size_t bytes) override;
    std::uint64_t offset() const { return start_ + taken_; }
    std::uint64_t left() const { return end_ - offset(); }
    std::uint64_t checksum();  ///< up to offset()

   private:
    Result<void> fill(std::size_t bytes);

    ByteSource& source_;
    std::uint64_t start_;  ///< the offset of `bytes_`
    std::uint64_t end_;
    std::uint64_t checksum_;
    std::string bytes_ = {};
    std::size_t taken_ = 0;
    std::size_t summed_ = 0;  ///< `checksum_` includes so many of `bytes_`
  };

  Result<void> read_checksum();

  Buffer bytes_;
  std::uint64_t budget_bytes_;
  Reader reader_;
  RecordReader records_;
};

}  // namespace proa::kv::rdb
