#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cli/new_file.hpp"
#include "proa/base/bytes.hpp"
#include "proa/base/ids.hpp"
#include "proa/base/result.hpp"

namespace proa::cli {

inline constexpr std::string_view kBackupTitle = "proa backup, format ";  ///< its first bytes

/// What a backup holds: the state of the key-value store after the entry `last`.
struct BackupMeta {
  LogPosition last = {};
  std::uint64_t bytes = 0;
};

/// Writes a backup: lines of text with a BackupMeta, the state, and a line with the CRC-32C of
/// everything before it. Threads: one.
class BackupWriter {
 public:
  /// Errors: as NewFile::create.
  static Result<BackupWriter> create(const std::string& path);

  Result<void> begin(const BackupMeta& meta);  ///< once, before write()
  Result<void> write(ByteView bytes);
  Result<void> finish();  ///< reads the file back; leaves none after an error

 private:
  explicit BackupWriter(NewFile file) : file_(std::move(file)) {}

  NewFile file_;
  std::uint32_t crc_ = 0;
};

/// Reads a backup. Threads: one.
class BackupReader {
 public:
  /// Reads the whole file once to check it. Errors: corrupt; unsupported_protocol, a newer version
  /// wrote it; invalid_config, it is an RDB file; io_error.
  static Result<BackupReader> open(const std::string& path);

  const BackupMeta& meta() const { return meta_; }
  /// The next bytes of the state, at most `bytes_max`; empty at its end. Errors: corrupt, in place
  /// of the last bytes if the file has changed since open(); io_error.
  Result<SharedBytes> read(std::size_t bytes_max);

 private:
  BackupReader() = default;
  Result<void> read_header();
  Result<void> check();

  std::string path_ = {};
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, &std::fclose};
  BackupMeta meta_ = {};
  std::uint64_t left_ = 0;
  std::uint32_t crc_ = 0;                          ///< of what was read
  std::optional<std::uint32_t> checked_crc_ = {};  ///< of the whole file, once it is checked
};

}  // namespace proa::cli
