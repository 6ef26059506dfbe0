#include "cli/backup_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <utility>
#include <vector>

#include "kv/rdb/file_reader.hpp"
#include "proa/base/checksum.hpp"
#include "proa/base/detail/hex.hpp"

namespace proa::cli {
namespace {

constexpr std::string_view kFormat = "1";
constexpr std::size_t kPieceBytes = std::size_t{1} << 20;

Failure damaged(const std::string& path, const std::string& why) {
  return refused(Errc::corrupt, path + " is not a complete backup: " + why +
                                    "; take another backup file. Nothing was changed");
}

std::string footer(std::uint32_t crc) { return "\ncrc32c " + to_hex(crc, 8) + "\n"; }

}  // namespace

// ---- Writing ----

Result<BackupWriter> BackupWriter::create(const std::string& path) {
  PROA_TRY(NewFile file, NewFile::create(path));
  return BackupWriter{std::move(file)};
}

Result<void> BackupWriter::begin(const BackupMeta& meta) {
  std::string header{kBackupTitle};
  header.append(kFormat).append("\nterm ").append(to_string(meta.last.term));
  header.append("\nindex ").append(to_string(meta.last.index));
  header.append("\nbytes ").append(std::to_string(meta.bytes)).append("\n");
  return write(view_of(header));
}

Result<void> BackupWriter::write(ByteView bytes) {
  crc_ = crc32c(bytes, crc_);
  return file_.write(bytes);
}

Result<void> BackupWriter::finish() {
  PROA_TRY(write(view_of(footer(crc_))));
  PROA_TRY(file_.finish());  // first: on an SMB share its lock refuses other readers
  const Result<BackupReader> checked = BackupReader::open(file_.path());
  if (checked) return {};
  ::unlink(file_.path().c_str());  // the next attempt needs the name
  return fail(checked.error());
}

// ---- Reading ----

Result<BackupReader> BackupReader::open(const std::string& path) {
  BackupReader reader;
  reader.path_ = path;
  reader.file_.reset(std::fopen(path.c_str(), "re"));
  if (reader.file_ == nullptr) return file_failure("open", path);
  if (std::ftell(reader.file_.get()) < 0) {
    return refused(Errc::invalid_config,
                   path + " cannot be read twice, to check it first; save the backup in a file");
  }
  PROA_TRY(reader.read_header());
  PROA_TRY(reader.check());
  return reader;
}

Result<void> BackupReader::read_header() {
  constexpr std::array<std::string_view, 4> kKeys{kBackupTitle, "term ", "index ", "bytes "};
  std::array<std::uint64_t, 4> values{};
  for (std::size_t at = 0; at < kKeys.size(); ++at) {
    std::array<char, 100> buffer{};
    if (std::fgets(buffer.data(), buffer.size(), file_.get()) == nullptr)
      return std::ferror(file_.get()) != 0 ? file_failure("read", path_)
                                           : damaged(path_, "it is cut off");
    const std::string_view line{buffer.data()};
    if (at == 0 && kv::rdb::has_file_header(line)) {
      return refused(Errc::invalid_config, path_ +
                                               " is an RDB file of Redis or Valkey, not a backup "
                                               "of Proa; load it with: proa import " +
                                               path_);
    }
    crc_ = crc32c(view_of(line), crc_);
    const std::string_view number = line.substr(std::min(line.size(), kKeys[at].size()));
    const auto [end, error] =
        std::from_chars(number.data(), number.data() + number.size(), values[at]);
    if (!line.starts_with(kKeys[at]) || error != std::errc{} || *end != '\n')
      return damaged(path_, "it does not begin like one");
    if (at == 0 && values[0] > 1) {
      return refused(Errc::unsupported_protocol,
                     path_ + " has a newer format; use the version of proa that wrote it");
    }
  }
  meta_ = {.last = {.term = {values[1]}, .index = {values[2]}}, .bytes = values[3]};
  left_ = meta_.bytes;
  return {};
}

Result<void> BackupReader::check() {
  const long begin = std::ftell(file_.get());
  const std::uint32_t header_crc = crc_;
  while (left_ > 0)
    PROA_TRY(read(kPieceBytes));
  std::array<char, 100> buffer{};
  const std::size_t count = std::fread(buffer.data(), 1, buffer.size(), file_.get());
  if (std::ferror(file_.get()) != 0) return file_failure("read", path_);
  if (std::string_view{buffer.data(), count} != footer(crc_))
    return damaged(path_, "its checksum does not match");
  if (std::fseek(file_.get(), begin, SEEK_SET) != 0) return file_failure("read", path_);
  left_ = meta_.bytes;
  checked_crc_ = std::exchange(crc_, header_crc);
  return {};
}

Result<SharedBytes> BackupReader::read(std::size_t bytes_max) {
  std::vector<std::byte> piece(static_cast<std::size_t>(std::min<std::uint64_t>(bytes_max, left_)));
  const std::size_t count = std::fread(piece.data(), 1, piece.size(), file_.get());
  if (count < piece.size())
    return std::ferror(file_.get()) != 0 ? file_failure("read", path_)
                                         : damaged(path_, "it is cut off");
  left_ -= count;
  crc_ = crc32c(piece, crc_);
  if (left_ == 0 && checked_crc_ && crc_ != *checked_crc_)
    return damaged(path_, "it has changed since it was checked");
  return SharedBytes::take(std::move(piece));
}

}  // namespace proa::cli
