#include "cli/backup_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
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
constexpr mode_t kMode = 0600;  // as the data directory
constexpr std::size_t kPieceBytes = std::size_t{1} << 20;

std::string unfinished(const std::string& path) { return path + ".part"; }

Failure failed(const std::string& what, const std::string& path) {
  return refused(Errc::io_error, "cannot " + what + " " + path + ": " + std::strerror(errno));
}

Failure damaged(const std::string& path, const std::string& why) {
  return refused(Errc::corrupt, path + " is not a complete backup: " + why +
                                    "; take another backup file. Nothing was changed");
}

std::string footer(std::uint32_t crc) { return "\ncrc32c " + to_hex(crc, 8) + "\n"; }

/// Also refuses a link that leads nowhere, such as to a disk that is not mounted.
Result<void> check_is_free(const std::string& path) {
  std::error_code unknown;  // creating the file then names the reason
  if (!std::filesystem::exists(std::filesystem::symlink_status(path, unknown))) return {};
  return refused(Errc::invalid_config, path + " exists; choose another name or remove it");
}

/// Some file systems cannot sync a directory, and a user may not be allowed to read it.
Result<void> sync_name(const std::string& path) {
  const std::string directory = std::filesystem::absolute(path).parent_path();
  const int parent = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (parent < 0) return {};
  Result<void> synced;
  if (::fsync(parent) != 0 && (errno == EIO || errno == ENOSPC || errno == EDQUOT))
    synced = failed("sync the directory of", path);
  ::close(parent);
  return synced;
}

/// The file must be closed: on an SMB share its lock refuses other readers.
Result<void> sync_and_read_back(const std::string& path) {
  PROA_TRY(sync_name(path));
  PROA_TRY(BackupReader::open(path));
  return {};
}

}  // namespace

// ---- Writing ----

Result<BackupWriter> BackupWriter::create(const std::string& path) {
  PROA_TRY(check_is_free(path));
  BackupWriter writer;
  PROA_TRY(writer.open(path));
  return writer;
}

Result<void> BackupWriter::begin(const BackupMeta& meta) {
  std::string header{kBackupTitle};
  header.append(kFormat).append("\nterm ").append(to_string(meta.last.term));
  header.append("\nindex ").append(to_string(meta.last.index));
  header.append("\nbytes ").append(std::to_string(meta.bytes)).append("\n");
  return write(view_of(header));
}

/// Takes over the file of an interrupted backup, but not that of a running one, a link or a pipe.
Result<void> BackupWriter::open(const std::string& path) {
  const std::string part = unfinished(path);
  const int number =
      ::open(part.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, kMode);
  if (number < 0) return failed("create", part);
  decltype(file_) file{::fdopen(number, "w"), &std::fclose};
  if (file == nullptr) {
    const Failure why = failed("create", part);
    ::close(number);
    return why;
  }
  if (::flock(number, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return refused(Errc::busy, "another backup writes " + part + "; choose another name");
  PROA_TRY(check_is_free(path));  // another backup may just have renamed this file
  if (struct stat facts = {}; ::fstat(number, &facts) == 0 && facts.st_nlink > 1)
    return refused(Errc::invalid_config, part + " is a link to another file; remove it");
  // File systems without modes refuse this, so only a file that was there before must take it.
  if (::fchmod(number, kMode) != 0 && ::lseek(number, 0, SEEK_END) > 0)
    return refused(Errc::invalid_config, part + " may be readable for other users; remove it");
  if (::ftruncate(number, 0) != 0) return failed("empty", part);
  file_ = std::move(file);
  path_ = path;
  return {};
}

BackupWriter::~BackupWriter() {
  if (file_ != nullptr) ::unlink(unfinished(path_).c_str());
}

Result<void> BackupWriter::write(ByteView bytes) {
  crc_ = crc32c(bytes, crc_);
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size())
    return failed("write", unfinished(path_));
  // One sync of a large file would hold up the log of a server on the same disk.
  constexpr std::size_t kUnsyncedBytesMax = std::size_t{8} << 20;
  unsynced_bytes_ += bytes.size();
  return unsynced_bytes_ < kUnsyncedBytesMax ? Result<void>{} : sync();
}

Result<void> BackupWriter::sync() {
  unsynced_bytes_ = 0;
  if (std::fflush(file_.get()) == 0 && ::fsync(::fileno(file_.get())) == 0) return {};
  return failed("write", unfinished(path_));
}

Result<void> BackupWriter::finish() {
  PROA_TRY(write(view_of(footer(crc_))));
  PROA_TRY(sync());
  PROA_TRY(check_is_free(path_));
  if (std::rename(unfinished(path_).c_str(), path_.c_str()) != 0) return failed("create", path_);
  file_.reset();
  Result<void> checked = sync_and_read_back(path_);
  if (!checked) ::unlink(path_.c_str());  // the next attempt needs the name
  return checked;
}

// ---- Reading ----

Result<BackupReader> BackupReader::open(const std::string& path) {
  BackupReader reader;
  reader.path_ = path;
  reader.file_.reset(std::fopen(path.c_str(), "re"));
  if (reader.file_ == nullptr) return failed("open", path);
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
      return std::ferror(file_.get()) != 0 ? failed("read", path_)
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
  if (std::ferror(file_.get()) != 0) return failed("read", path_);
  if (std::string_view{buffer.data(), count} != footer(crc_))
    return damaged(path_, "its checksum does not match");
  if (std::fseek(file_.get(), begin, SEEK_SET) != 0) return failed("read", path_);
  left_ = meta_.bytes;
  checked_crc_ = std::exchange(crc_, header_crc);
  return {};
}

Result<SharedBytes> BackupReader::read(std::size_t bytes_max) {
  std::vector<std::byte> piece(static_cast<std::size_t>(std::min<std::uint64_t>(bytes_max, left_)));
  const std::size_t count = std::fread(piece.data(), 1, piece.size(), file_.get());
  if (count < piece.size())
    return std::ferror(file_.get()) != 0 ? failed("read", path_) : damaged(path_, "it is cut off");
  left_ -= count;
  crc_ = crc32c(piece, crc_);
  if (left_ == 0 && checked_crc_ && crc_ != *checked_crc_)
    return damaged(path_, "it has changed since it was checked");
  return SharedBytes::take(std::move(piece));
}

}  // namespace proa::cli
