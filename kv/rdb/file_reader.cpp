#include "kv/rdb/file_reader.hpp"

#include <algorithm>
#include <charconv>
#include <span>
#include <utility>

#include "kv/rdb/checksum.hpp"
#include "kv/rdb/format.hpp"

namespace proa::kv::rdb {
namespace {

constexpr std::string_view kRedisMagic = "REDIS";
constexpr std::string_view kValkeyMagic = "VALKEY";
constexpr std::uint16_t kFirstVersionWithChecksum = 5;
constexpr std::size_t kFileChecksumBytes = 8;
constexpr std::size_t kFileReadBytes = std::size_t{256} << 10;

/// Compression gives at most kLzfFactorMax, and a packed integer costs eleven times its bytes.
std::uint64_t file_budget_bytes(std::uint64_t bytes) {
  constexpr std::uint64_t kAlways = 16U << 20;
  constexpr std::uint64_t kFactor = 2048;
  return kAlways + kFactor * std::min(bytes, UINT64_MAX / kFactor / 2);
}

Failure cut_file() { return damaged("the file ends early"); }

}  // namespace

bool has_file_header(std::string_view start) {
  return start.starts_with(kRedisMagic) || start.starts_with(kValkeyMagic);
}

Result<std::string_view> FileReader::Buffer::take(std::size_t bytes) {
  if (bytes > bytes_.size() - taken_) PROA_TRY(fill(bytes));
  taken_ += bytes;
  return std::string_view{bytes_.data() + taken_ - bytes, bytes};
}

std::uint64_t FileReader::Buffer::checksum() {
  checksum_ = checksum_of(view_of(bytes_).first(taken_).subspan(summed_), checksum_);
  summed_ = taken_;
  return checksum_;
}

Result<void> FileReader::Buffer::fill(std::size_t bytes) {
  if (bytes > left()) return cut_file();
  checksum();
  bytes_.erase(0, taken_);
  start_ += taken_;
  taken_ = summed_ = 0;
  std::size_t filled = bytes_.size();
  bytes_.resize(std::min<std::uint64_t>(std::max(bytes, kFileReadBytes), left()));
  if (bytes_.capacity() > 2 * std::max(bytes, kFileReadBytes)) bytes_.shrink_to_fit();
  while (filled < bytes_.size()) {
    auto count = source_.read(std::as_writable_bytes(std::span{bytes_}).subspan(filled));
    if (!count || *count == 0) {
      bytes_.resize(filled);
      return count ? cut_file() : fail(std::move(count).error());
    }
    filled += *count;
  }
  return {};
}

FileReader::FileReader(ByteSource& source, FilePlace begin, std::uint64_t end)
    : bytes_(source, begin, end),
      budget_bytes_(file_budget_bytes(end)),
      reader_(bytes_, budget_bytes_),
      records_(reader_, begin.version, begin.database) {}

Result<void> FileReader::read_header() {
  PROA_TRY(const std::string_view header, bytes_.take(kFileHeaderBytes));
  const bool is_valkey = header.starts_with(kValkeyMagic);
  const std::string_view digits = header.substr((is_valkey ? kValkeyMagic : kRedisMagic).size());
  std::uint16_t version = 0;
  const char* const end = std::from_chars(digits.begin(), digits.end(), version).ptr;
  if (!has_file_header(header) || end != digits.end() || version == 0)
    return damaged("it does not begin like an RDB file");
  records_.set_version(version);
  if (is_known_version(version) && is_valkey == (version >= kValkey9)) return {};
  return fail(Errc::unsupported_protocol, "version " + std::to_string(version) +
                                              " of the format of " +
                                              (is_valkey ? "Valkey" : "Redis") + " is not known");
}

Result<FileRecord> FileReader::next() {
  Result<FileRecord> record = records_.next();
  if (!record || !std::holds_alternative<EndRecord>(*record)) return record;
  PROA_TRY(read_checksum());
  if (bytes_.left() > 0) return damaged(std::to_string(bytes_.left()) + " bytes follow its end");
  return record;
}

bool FileReader::is_intact() {
  constexpr std::size_t kEndBytes = 1 + kFileChecksumBytes;
  while (bytes_.left() > kEndBytes) {
    if (!bytes_.take(std::min<std::uint64_t>(bytes_.left() - kEndBytes, kFileReadBytes)))
      return false;
  }
  return reader_.little(1).value_or(0) == std::to_underlying(Opcode::end) &&
         read_checksum().has_value();
}

Result<void> FileReader::read_checksum() {
  if (records_.version() < kFirstVersionWithChecksum) return {};
  const std::uint64_t expected = bytes_.checksum();
  PROA_TRY(const std::uint64_t stored, reader_.little(kFileChecksumBytes));
  if (stored != 0 && stored != expected) return damaged("its checksum does not match");
  return {};
}

FilePlace FileReader::place() {
  return {.offset = offset(),
          .checksum = bytes_.checksum(),
          .version = records_.version(),
          .database = database()};
}

}  // namespace proa::kv::rdb
