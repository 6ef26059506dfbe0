#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "kv/keys/databases.hpp"
#include "kv/rdb/writer.hpp"

namespace proa::kv::rdb {

enum class Contents : std::uint8_t { all, only_functions };

/// Makes an RDB file of an image, piece by piece. The file has the oldest version that can hold its
/// data, and no key that has expired by the time of the log. Threads: one at a time.
class FileWriter {
 public:
  FileWriter(std::unique_ptr<const DatabasesImage> image, Contents contents);

  /// It ends with the first whole key that reaches `bytes_min`. Empty: the file is complete.
  SharedBytes next_piece(std::size_t bytes_min);
  std::uint64_t keys_passed() const { return keys_passed_; }  ///< also expired ones
  std::uint64_t keys() const { return keys_; }

 private:
  class Piece;

  std::uint16_t oldest_version() const;
  void write_head(Writer& into) const;
  void write_keys(Piece& piece, std::size_t bytes_min);
  void write_key(Writer& into, const Record& record) const;

  std::unique_ptr<const DatabasesImage> image_;
  UnixTime now_;
  std::size_t databases_;
  std::size_t database_ = 0;
  std::uint64_t position_ = 0;  ///< in the database, see Shards::visit_from
  std::uint64_t keys_ = 0;
  std::uint64_t keys_passed_ = 0;
  std::uint64_t checksum_ = 0;
  bool has_begun_ = false;
  bool has_ended_ = false;
};

}  // namespace proa::kv::rdb
