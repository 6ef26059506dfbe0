#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/import/import_display.hpp"
#include "cli/import/import_file.hpp"
#include "kv/rdb/file_reader.hpp"

namespace proa::cli {

/// Of a large value. The stored progress counts such parts.
inline constexpr std::size_t kValuePartBytes = std::size_t{1} << 20;

/// A range of an RDB file.
struct FileRange {
  enum class Kind : std::uint8_t {
    keys,  ///< its bytes are one piece, so only the servers parse them again
    large_key,
    library
  };
  Kind kind = Kind::keys;
  kv::rdb::FilePlace begin = {};
  kv::rdb::FilePlace end = {};
  std::uint64_t keys = 0;
  std::uint64_t memory_bytes = 0;  ///< that the keys need in the store
};

/// All that is to be loaded of an RDB file. It depends only on the bytes of the file.
struct FilePlan {
  std::vector<FileRange> ranges = {};
  std::string identity = {};  ///< see ImportProgress
  std::uint64_t keys = 0;
  std::uint64_t libraries = 0;
  std::uint64_t stream_database = 0;  ///< that the stream of replication has selected after it

  std::uint64_t memory_bytes() const;
};

/// Reads and checks the whole file, and warns of data that is left out. Errors: import_refusal,
/// which lists what Proa cannot take; corrupt; io_error.
Result<FilePlan> plan_file(const ImportFile& file, ImportDisplay& display);

}  // namespace proa::cli
