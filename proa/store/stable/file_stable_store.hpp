#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "proa/port/file_system.hpp"
#include "proa/port/stable_store.hpp"

namespace proa {

/// A few values in one file, stored twice in different blocks. set() writes and syncs one copy,
/// then the other: one copy is always valid, and after set() both hold the newest values, so damage
/// to one copy cannot bring an older vote back. The format is in docs/internals/storage.md.
/// Threads: as StableStore.
class FileStableStore final : public StableStore {
 public:
  /// All keys and values together, encoded.
  static constexpr std::size_t kBytesMax = (std::size_t{64} << 10) - 32;

  FileStableStore(std::shared_ptr<FileSystem> files, std::string path);

  /// Errors: corrupt if both copies are damaged, unsupported_protocol if a newer program wrote it.
  Result<void> open() override;
  /// Instead of open, for get alone. Changes nothing; a damaged file has no values.
  Result<void> open_to_read();
  Result<std::optional<SharedBytes>> get(std::string_view key) const override;
  /// Errors: command_too_large beyond kBytesMax; after an io_error every later set is refused.
  Result<void> set(std::span<const KeyValue> values) override;
  std::optional<bool> is_in_place() const override { return file_->is_at_path(); }

 private:
  using Values = std::map<std::string, SharedBytes, std::less<>>;
  struct Slot;

  Result<void> write_anew(const Values& values, std::uint64_t sequence);
  Result<void> write_new(const std::string& path, const Values& values, std::uint64_t sequence);
  Result<Slot> read_slot(std::size_t number) const;
  Result<void> write_slot(std::size_t number, ByteView slot);
  Result<void> sync();
  Result<void> write_both(const Values& values, std::uint64_t sequence);
  Result<void> settle(const Slot& first, const Slot& second);

  std::shared_ptr<FileSystem> files_;
  std::string path_;
  std::unique_ptr<File> file_;
  std::uint64_t slot_bytes_ = 0;
  std::uint64_t sequence_ = 0;
  Values values_;
  bool failed_ = false;
};

}  // namespace proa
