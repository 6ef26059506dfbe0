#include "proa/store/stable/file_stable_store.hpp"

#include <algorithm>

#include "proa/base/checksum.hpp"
#include "proa/model/damage_advice.hpp"
#include "proa/store/format/directory.hpp"
#include "proa/store/format/header.hpp"

namespace proa {
namespace {

using store::HeaderState;

constexpr store::HeaderKind kSlotHeader{.magic = 0x54535250, .format = 1};  // "PRST"
constexpr std::uint16_t kSlotHeaderBytes = 32;
constexpr const char* kFailedSyncSuffix = ".sync-failed";
constexpr std::uint64_t kSlotBytesMin = FileStableStore::kBytesMax + kSlotHeaderBytes;

template <class Values>
std::vector<std::byte> encode_values(const Values& values) {
  ByteWriter body;
  body.u32(static_cast<std::uint32_t>(values.size()));
  for (const auto& [key, value] : values) {
    body.text(key).bytes(value);
  }
  return body.copy();
}

/// Header and body, padded with zeros to whole blocks.
std::vector<std::byte> encode_slot(ByteView body, std::uint64_t sequence, std::uint64_t block,
                                   std::uint64_t slot_bytes) {
  ByteWriter header = store::begin_header(kSlotHeader, kSlotHeaderBytes);
  header.u64(sequence).u32(static_cast<std::uint32_t>(body.size())).u32(crc32c(body)).u32(0);
  std::vector<std::byte> slot = store::end_header(std::move(header));
  slot.append_range(body);
  slot.resize(std::min<std::uint64_t>((slot.size() + block - 1) / block * block, slot_bytes));
  return slot;
}

}  // namespace

struct FileStableStore::Slot {
  HeaderState state = HeaderState::damaged;
  std::uint64_t sequence = 0;
  Values values = {};
};

FileStableStore::FileStableStore(std::shared_ptr<FileSystem> files, std::string path)
    : files_(std::move(files)), path_(std::move(path)) {}

Result<void> FileStableStore::open() {
  const std::string directory = store::parent_of(path_);
  PROA_TRY(store::make_durable_directory(*files_, directory));
  PROA_TRY(const bool there, files_->exists(path_));
  if (!there) PROA_TRY(write_anew({}, 1));
  PROA_TRY(file_, files_->open(path_, OpenMode::write));
  PROA_TRY(const std::uint64_t size, file_->size());
  slot_bytes_ = size / 2;

  PROA_TRY(const Slot first, read_slot(0));
  PROA_TRY(const Slot second, read_slot(1));
  if (first.state == HeaderState::newer || second.state == HeaderState::newer) {
    return fail(Errc::unsupported_protocol,
                path_ + ": written in a newer format than " + std::to_string(kSlotHeader.format) +
                    ", the newest this program knows; start the newer program again");
  }
  if (first.state != HeaderState::ok && second.state != HeaderState::ok) {
    return fail(Errc::corrupt, path_ +
                                   ": both copies of term and vote are damaged, so this server "
                                   "must not vote again under its old id" +
                                   kDamageAdvice);
  }
  PROA_TRY(settle(first, second));
  return files_->sync_directory(directory);
}

Result<void> FileStableStore::open_to_read() {
  PROA_TRY(file_, files_->open(path_, OpenMode::read));
  PROA_TRY(const std::uint64_t size, file_->size());
  slot_bytes_ = size / 2;
  for (const std::size_t number : {0U, 1U}) {
    PROA_TRY(Slot slot, read_slot(number));
    if (slot.state != HeaderState::ok || slot.sequence < sequence_) continue;
    sequence_ = slot.sequence;
    values_ = std::move(slot.values);
  }
  return {};
}

/// Takes the values of the newer valid copy and writes them over the other copy.
Result<void> FileStableStore::settle(const Slot& first, const Slot& second) {
  const bool first_wins = second.state != HeaderState::ok ||
                          (first.state == HeaderState::ok && first.sequence >= second.sequence);
  const Slot& newest = first_wins ? first : second;
  values_ = newest.values;
  sequence_ = newest.sequence;

  const std::string failed_sync = path_ + kFailedSyncSuffix;
  PROA_TRY(const bool sync_had_failed, files_->exists(failed_sync));
  if (sync_had_failed) {
    PROA_TRY(write_anew(values_, sequence_));
    return files_->remove(failed_sync);
  }
  const bool was_cut_off = slot_bytes_ < kSlotBytesMin;
  if (was_cut_off) return write_anew(values_, sequence_);
  // After a crash this copy may be in the page cache only. It must be durable before the other copy
  // is overwritten.
  PROA_TRY(sync());
  const Slot& other = first_wins ? second : first;
  if (other.state == HeaderState::ok && other.sequence == newest.sequence) return {};
  const std::vector<std::byte> body = encode_values(values_);
  return write_slot(first_wins ? 1 : 0,
                    encode_slot(body, sequence_, files_->block_bytes(path_), slot_bytes_));
}

/// Renames the new file only when both copies are durable: a crash here leaves no damaged file.
Result<void> FileStableStore::write_anew(const Values& values, std::uint64_t sequence) {
  const std::string unfinished = path_ + ".tmp";
  Result<void> done = write_new(unfinished, values, sequence);
  if (done) done = files_->rename(unfinished, path_);
  if (!done) {
    (void)files_->remove(unfinished);  // frees its space if the disk is full
    return done;
  }
  PROA_TRY(file_, files_->open(path_, OpenMode::write));
  return files_->sync_directory(store::parent_of(path_));
}

Result<void> FileStableStore::write_new(const std::string& path, const Values& values,
                                        std::uint64_t sequence) {
  PROA_TRY(file_, files_->open(path, OpenMode::create));
  const std::uint64_t block = files_->block_bytes(path_);
  slot_bytes_ = std::max<std::uint64_t>(kSlotBytesMin, block);
  PROA_TRY(file_->truncate(0));
  PROA_TRY(file_->truncate(2 * slot_bytes_));
  return write_both(values, sequence);
}

Result<FileStableStore::Slot> FileStableStore::read_slot(std::size_t number) const {
  std::vector<std::byte> bytes(slot_bytes_);
  PROA_TRY(store::read_padded(*file_, number * slot_bytes_, bytes));
  Slot slot{.state = store::check_header(bytes, kSlotHeader)};
  if (slot.state != HeaderState::ok) return slot;

  ByteReader header = store::fields_of(bytes);
  slot.sequence = header.u64();
  const auto body_bytes = header.u32();
  const auto body_crc = header.u32();
  slot.state = HeaderState::damaged;
  if (header.failed() || body_bytes > bytes.size() - kSlotHeaderBytes) return slot;
  const ByteView body = ByteView{bytes}.subspan(kSlotHeaderBytes, body_bytes);
  if (crc32c(body) != body_crc) return slot;

  ByteReader reader(body);
  for (auto left = reader.u32(); left > 0 && !reader.failed(); --left) {
    std::string key = reader.text();
    slot.values[std::move(key)] = SharedBytes::copy_of(reader.bytes());
  }
  if (reader.at_end() && !reader.failed()) slot.state = HeaderState::ok;
  return slot;
}

Result<void> FileStableStore::write_slot(std::size_t number, ByteView slot) {
  PROA_TRY(file_->write_at(number * slot_bytes_, slot));
  return sync();
}

/// After a failed sync the kernel may mark pages clean that are not on the disk, and no later sync
/// writes them. The file `.sync-failed` makes the next start write a new file. It is not synced,
/// since it matters only as long as the page cache exists.
Result<void> FileStableStore::sync() {
  Result<void> done = file_->sync();
  // An error here is ignored: the caller gets that of the sync.
  if (!done) (void)files_->open(path_ + kFailedSyncSuffix, OpenMode::create);
  return done;
}

Result<void> FileStableStore::write_both(const Values& values, std::uint64_t sequence) {
  const std::vector<std::byte> body = encode_values(values);
  if (body.size() > kBytesMax) {
    return fail(Errc::command_too_large, path_ + ": " + std::to_string(body.size()) +
                                             " bytes of keys and values; at most " +
                                             std::to_string(kBytesMax));
  }
  const std::vector<std::byte> slot =
      encode_slot(body, sequence, files_->block_bytes(path_), slot_bytes_);
  PROA_TRY(write_slot(0, slot));
  return write_slot(1, slot);
}

Result<std::optional<SharedBytes>> FileStableStore::get(std::string_view key) const {
  PROA_ASSERT(file_ != nullptr);
  const auto found = values_.find(key);
  if (found == values_.end()) return std::optional<SharedBytes>{};
  return std::optional<SharedBytes>{found->second};
}

Result<void> FileStableStore::set(std::span<const KeyValue> values) {
  PROA_ASSERT(file_ != nullptr);
  if (failed_) {
    return fail(Errc::io_error, path_ +
                                    ": an earlier write failed and the contents of the file are "
                                    "unknown; restart the server");
  }
  Values next = values_;
  for (const KeyValue& value : values) {
    next[value.key] = value.value;
  }
  if (auto written = write_both(next, sequence_ + 1); !written) {
    failed_ = written.error().code != Errc::command_too_large;
    return written;
  }
  ++sequence_;
  values_ = std::move(next);
  return {};
}

}  // namespace proa
