#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "kv/data/value.hpp"
#include "kv/rdb/reader.hpp"
#include "kv/unix_time.hpp"

namespace proa::kv::rdb {

struct KeyRecord {
  std::string name = {};   ///< may be longer than kKeyBytesMax
  UnixTime deadline = {};  ///< UnixTime{}: none
  Value value = {};
};
struct LibraryRecord {
  std::string code = {};
};
/// Such as `redis-ver`.
struct FieldRecord {
  std::string name = {};
  std::string text = {};
};
/// A key with a type of a module. Its value is skipped.
struct ModuleKeyRecord {
  std::string name = {};
  std::string type = {};
};
/// What a module stores outside of values, such as the definition of an index. It is skipped.
struct ModuleDataRecord {
  std::string type = {};
};
struct EndRecord {};
using FileRecord = std::variant<KeyRecord, LibraryRecord, FieldRecord, ModuleKeyRecord,
                                ModuleDataRecord, EndRecord>;

/// Reads the records of a file, or of a part of one that begins after a record.
class RecordReader {
 public:
  RecordReader(Reader& from, std::uint16_t version, std::uint64_t database = 0)
      : from_(from), version_(version), database_(database) {}

  /// Errors: those of Reader; unsupported_protocol, for a type or an opcode that cannot be skipped.
  /// They name the key.
  Result<FileRecord> next();
  /// Of the last key, and of later ones until a record selects another. May be above kDatabases.
  std::uint64_t database() const { return database_; }
  std::uint16_t version() const { return version_; }
  void set_version(std::uint16_t version) { version_ = version; }

 private:
  Result<void> read_prefix(std::uint8_t opcode);
  Result<FileRecord> read_key(std::uint8_t type);
  Result<FileRecord> read_field();
  Result<FileRecord> read_key_metadata();
  Result<std::string> skip_module();
  Result<void> skip_module_items();
  Result<void> skip_lengths(int count);

  Reader& from_;
  std::uint16_t version_;
  std::uint64_t database_;
  UnixTime deadline_ = {};  ///< of the next key
};

/// For a message: in quotes, on one line, and cut if it is long.
std::string quoted_name(std::string_view name, std::size_t bytes_max = 120);

}  // namespace proa::kv::rdb
