#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "proa/port/file_system.hpp"
#include "proa/runtime/files/direct_writer.hpp"
#include "proa/runtime/os/unique_fd.hpp"

namespace proa::detail {

/// An open file of this machine. Short and interrupted calls are continued.
class PosixFile : public File {
 public:
  PosixFile(UniqueFd fd, std::string path, std::shared_ptr<HugePagePool> huge_pages)
      : fd_(std::move(fd)), direct_(std::move(huge_pages)), path_(std::move(path)) {}

  using File::write_at;
  Result<std::size_t> read_at(std::uint64_t offset, std::span<std::byte> buffer) const override;
  Result<void> write_at(std::uint64_t offset, std::span<const ByteView> pieces) override;
  Result<void> sync() override;
  Result<void> truncate(std::uint64_t size) override;
  Result<bool> reserve(std::uint64_t size) override;
  Result<std::uint64_t> size() const override;
  const std::string& path() const override { return path_; }
  std::optional<bool> is_at_path() const override;
  void free_if_removed() override;
  void drop_from_cache(std::uint64_t offset, std::uint64_t bytes) const override;

 private:
  Result<void> write_through_cache(std::uint64_t offset, std::span<const ByteView> pieces);

  UniqueFd fd_;
  DirectWriter direct_;
  std::string path_;
};

}  // namespace proa::detail
