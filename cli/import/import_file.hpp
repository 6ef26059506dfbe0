#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "proa/base/result.hpp"
#include "proa/port/byte_source.hpp"

namespace proa::cli {

/// A regular file that is read at any offset. Errors: io_error. Threads: one at a time.
class ImportFile {
 public:
  /// Further errors: import_refusal, for a directory or a pipe.
  static Result<ImportFile> open(const std::string& path);
  /// An empty file without a name, so no process leaves one behind.
  static Result<ImportFile> temporary(const std::string& directory, std::string name);
  ImportFile(ImportFile&& other) noexcept
      : name_(std::move(other.name_)),
        descriptor_(std::exchange(other.descriptor_, -1)),
        bytes_(other.bytes_) {}
  ImportFile& operator=(ImportFile&&) = delete;
  ~ImportFile();

  const std::string& name() const { return name_; }  ///< for messages
  std::uint64_t bytes() const { return bytes_; }
  Result<std::size_t> read_some(std::uint64_t offset, std::span<std::byte> into) const;
  /// Shorter only at the end of the file.
  Result<std::string> read(std::uint64_t offset, std::size_t bytes) const;
  // Of a temporary file.
  Result<void> append(std::string_view bytes);
  Result<void> clear();

 private:
  ImportFile(std::string name, int descriptor) : name_(std::move(name)), descriptor_(descriptor) {}

  std::string name_;
  int descriptor_;
  std::uint64_t bytes_ = 0;
};

/// The bytes from an offset on. The file must outlive this object.
class ImportFileSource final : public ByteSource {
 public:
  ImportFileSource(const ImportFile& file, std::uint64_t offset) : file_(file), offset_(offset) {}
  Result<std::size_t> read(std::span<std::byte> buffer) override;

 private:
  const ImportFile& file_;
  std::uint64_t offset_;
};

}  // namespace proa::cli
